package io.cairn.engine.keyspace.state;

import io.cairn.engine.rows.CompressionRatios;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The stored size of the live data of a disk store, which {@code maxdisk} limits. It depends on the rows alone. The files
 * cannot provide it, because they shrink only in a compaction, and their compression depends on how they were written.
 *
 * <p>It is the uncompressed size of the live rows ({@link RowSizes}) times the compression ratios of a {@link RowSample}.
 * The uncompressed size is exact, and is the sum of three parts:
 *
 * <ul>
 *   <li>the rows of a checkpoint, which are {@linkplain #scanned counted} once. Until that is complete, an assumed size
 *       takes their place;
 *   <li>the changes of all commits after that checkpoint;
 *   <li>less the rows of dropped collections and flushed databases. A commit does not know their size and only queues
 *       them. They must be {@linkplain #measured measured} before they are garbage-collected.
 * </ul>
 *
 * <p>Only one thread scans.
 *
 * <p><i>Thread-safe.</i>
 */
public final class LiveSize {
    /** Writers wait while more than this is queued for measuring. */
    private static final int MAX_DROPPED = 1 << 16;

    /** The rows of a version, or the keys of a namespace with their collections. */
    public record Dropped(boolean isNamespace, long number) {}

    /** What one commit changes. */
    public record Change(RowSizes sizes, List<Dropped> dropped) {}

    private final Runnable alarm;
    private final Object refreshing = new Object(); // taken before this object's monitor
    private final RowSample sample;
    private final RowSizes counted = new RowSizes();
    private final RowSizes changed = new RowSizes();
    private final Deque<Dropped> dropped = new ArrayDeque<>();
    private CompressionRatios ratios = CompressionRatios.NONE;
    private long totalBytes; // uncompressed
    private double unrefreshedBytes; // uncompressed bytes that have changed since the last refresh
    private long assumedBytes;
    private long knownGarbageBytes; // queued for measuring, but known because no key was left
    private long measuredBytes; // the total by which measuring has reduced the size
    private long alarmGrowth = Long.MAX_VALUE;

    private volatile boolean hasBegun;
    private volatile boolean isComplete;
    private volatile long bytes;
    private volatile long growth;
    private volatile long maxGrowth = Long.MAX_VALUE;
    private volatile long refusedAboveBytes = Long.MAX_VALUE;
    private volatile int droppedCount;

    /**
     * Creates a size that ignores commits until its first {@linkplain #beginScan scan}.
     *
     * @param allBytes the uncompressed size of the rows in files and memtables, including replaced and deleted ones
     * @param alarm called as set by {@link #pace}, and when writers wait for measuring; it must not block
     */
    public LiveSize(long allBytes, Runnable alarm) {
        this.sample = new RowSample(allBytes);
        this.alarm = alarm;
    }

    /** Returns an empty sum for changes that will be applied to this size. */
    public RowSizes newSizes() {
        return new RowSizes(sample.wanted());
    }

    /** Sets the size that the checkpoint is assumed to have until it is counted. */
    public synchronized void assume(long storedBytes) {
        assumedBytes = storedBytes;
        update();
    }

    // ---- scans: the first one counts the rows, and later ones only enlarge the sample

    /** Whether the data has shrunk so much that the sample needs another scan. */
    public synchronized boolean needsScan() {
        return dropped.isEmpty() && sample.isTooSmall(totalBytes);
    }

    /** Prepares another scan, which may begin when the batches in progress have ended. */
    public synchronized void prepareScan() {
        sample.prepareScan(totalBytes);
    }

    /** Starts a scan. Call it between two commits, at the point of the checkpoint. */
    public synchronized void beginScan() {
        hasBegun = true;
        sample.beginScan();
    }

    /** Adds rows of the checkpoint to the size and to the sample. */
    public synchronized void counted(RowSizes more) {
        counted.addBytes(more);
        totalBytes += more.storedBytes(CompressionRatios.NONE);
        scanned(more);
    }

    /** Adds rows of the checkpoint to the sample only. */
    public synchronized void scanned(RowSizes more) {
        unrefreshedBytes += sample.apply(more.updates(), more.threshold(), true, totalBytes);
        update();
    }

    /** Ends a scan, which may have been cancelled. */
    public void endScan(boolean hasSeenAll) {
        synchronized (this) {
            sample.endScan(hasSeenAll);
        }
        refresh();
    }

    /** Records that all rows are counted and sampled. */
    public synchronized void complete() {
        isComplete = true;
        update();
    }

    /** Whether the size no longer depends on an assumption. */
    public boolean isComplete() {
        return isComplete;
    }

    /** The share of the data that has changed since the last {@link #refresh}. */
    public synchronized double unrefreshedShare() {
        return unrefreshedBytes / Math.max(1, totalBytes);
    }

    /** Updates the parts of the estimate that take a few milliseconds, which commits therefore leave out. */
    public void refresh() {
        synchronized (refreshing) {
            List<RowSample.Copy> copies;
            synchronized (this) {
                unrefreshedBytes = 0;
                sample.adjust(totalBytes);
                copies = sample.copies();
            }
            double[] gains = RowSample.gains(copies);
            synchronized (this) {
                sample.gains(gains);
                ratios = sample.ratios();
                update();
            }
        }
    }

    // ---- changes

    /** Applies a commit whose rows are visible. The caller holds the commit lock. */
    public synchronized void committed(Change change, AppliedState state) {
        if (!hasBegun) {
            return;
        }
        long before = bytes;
        apply(change.sizes());
        dropped.addAll(change.dropped());
        if (!change.dropped().isEmpty() && state.allKeys() == 0) {
            knownGarbageBytes = Math.max(0, bytesWithGarbage());
        }
        update();
        growth += bytes - before;
        if (growth > alarmGrowth || (!change.dropped().isEmpty() && bytes > refusedAboveBytes)) {
            alarmGrowth = Long.MAX_VALUE;
            alarm.run();
        }
    }

    private void apply(RowSizes change) {
        long addedBytes = change.storedBytes(CompressionRatios.NONE);
        changed.addBytes(change);
        totalBytes += addedBytes;
        double updatedBytes = sample.apply(change.updates(), change.threshold(), false, totalBytes);
        unrefreshedBytes += Math.max(updatedBytes, (double) Math.abs(addedBytes));
        if (updatedBytes > 0) {
            ratios = sample.ratios();
        }
    }

    /** The number of versions and namespaces that are still to be measured. */
    public int droppedCount() {
        return droppedCount;
    }

    /** The oldest of those, which stay queued. */
    public synchronized List<Dropped> dropped(int max) {
        return dropped.stream().limit(max).toList();
    }

    /**
     * Subtracts rows of the oldest dropped version or namespace.
     *
     * @param negative the sum of the rows, with a negative sign
     * @param isLast whether it has no further rows, which removes it from the queue
     * @return the stored size of the rows
     */
    public synchronized long measured(RowSizes negative, boolean isLast) {
        long before = bytes;
        long beforeWithGarbage = bytesWithGarbage();
        apply(negative);
        long freed = beforeWithGarbage - bytesWithGarbage();
        if (isLast) {
            dropped.remove();
        }
        knownGarbageBytes = dropped.isEmpty() ? 0 : Math.max(0, knownGarbageBytes - freed);
        update();
        growth += bytes - before;
        measuredBytes += before - bytes;
        return freed;
    }

    private long bytesWithGarbage() {
        return (isComplete ? counted.storedBytes(ratios) : assumedBytes) + changed.storedBytes(ratios);
    }

    private void update() {
        bytes = Math.max(0, bytesWithGarbage() - knownGarbageBytes);
        droppedCount = dropped.size();
    }

    // ---- sizes

    /** The stored size of the live data, including what is dropped but not yet measured. */
    public long bytes() {
        return bytes;
    }

    /** Whether the size is known to exceed a limit, which it is not while dropped rows await measuring. */
    public synchronized boolean exceeds(long maxBytes) {
        return bytes > maxBytes && dropped.isEmpty();
    }

    /** Marks the current point for {@link #bytesAt}. */
    public synchronized long mark() {
        return bytes + measuredBytes;
    }

    /**
     * The size at a {@link #mark}, or now if that is less. It includes no dropped rows if all that were queued at the mark
     * have been measured since.
     */
    public synchronized long bytesAt(long mark) {
        return Math.min(bytes, mark - measuredBytes);
    }

    /** The size before compression, which is exact if the count is complete and nothing is left to measure. */
    public synchronized long uncompressedBytes() {
        return Math.max(0, totalBytes);
    }

    /** The stored size of the checkpoint that was counted, without the commits after it. */
    public synchronized long countedBytes() {
        return counted.storedBytes(ratios);
    }

    /** The stored size of rows if they compress like the average of their column family. */
    public synchronized long bytesOf(RowSizes rows) {
        return rows.storedBytes(ratios);
    }

    // ---- throttling

    /** The net effect of all writes and deletions on {@link #bytes}, without that of scans. */
    public long growth() {
        return growth;
    }

    /** Sets the {@link #growth} above which the alarm is raised once, and that above which writers wait. */
    public synchronized void pace(long alarmAbove, long waitAbove) {
        alarmGrowth = alarmAbove;
        maxGrowth = waitAbove;
    }

    /** Sets the size above which writes are refused. Above it, writers wait until all dropped rows are measured. */
    public void refuseAbove(long storedBytes) {
        refusedAboveBytes = storedBytes;
    }

    /** The {@link #growth} above which writers wait. */
    public long maxGrowth() {
        return maxGrowth;
    }

    boolean isEvictionBehind() {
        return growth > maxGrowth;
    }

    boolean isMeasuringBehind() {
        return droppedCount > (bytes > refusedAboveBytes ? 0 : MAX_DROPPED);
    }
}
