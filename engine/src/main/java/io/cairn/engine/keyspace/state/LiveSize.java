package io.cairn.engine.keyspace.state;

import io.cairn.engine.rows.CompressionRatios;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The stored size of the live data of a disk store, which {@code maxdisk} limits. File sizes cannot provide it, because
 * files shrink only in a compaction.
 *
 * <p>It is the uncompressed size of the live rows ({@link RowSizes}) times the compression ratios of the files. The
 * uncompressed size is exact, and is the sum of three parts:
 *
 * <ul>
 *   <li>the rows of a checkpoint, which are {@linkplain #counted counted} once. Until that is complete, an assumed size
 *       takes their place if it is larger than what has been counted;
 *   <li>the changes of all commits after that checkpoint;
 *   <li>less the rows of dropped collections and flushed databases. A commit does not know their size and only queues
 *       them. They must be {@linkplain #measured measured} before they are garbage-collected.
 * </ul>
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
    private final RowSizes counted = new RowSizes();
    private final RowSizes changed = new RowSizes();
    private final Deque<Dropped> dropped = new ArrayDeque<>();
    private CompressionRatios ratios;
    private long assumedBytes;
    private long knownGarbageBytes; // queued for measuring, but known because no key was left
    private long alarmGrowth = Long.MAX_VALUE;

    private volatile boolean hasBegun;
    private volatile boolean isComplete;
    private volatile long bytes;
    private volatile long growth;
    private volatile long maxGrowth = Long.MAX_VALUE;
    private volatile int droppedCount;

    /**
     * Creates a size that ignores commits until it {@linkplain #begin begins}.
     *
     * @param alarm called as set by {@link #pace}; it must not block
     */
    public LiveSize(CompressionRatios ratios, Runnable alarm) {
        this.ratios = ratios;
        this.alarm = alarm;
    }

    /** Starts to follow commits. Call it between two commits, at the point of the checkpoint. */
    public void begin() {
        hasBegun = true;
    }

    /** Sets the size that the checkpoint is assumed to have until it is counted. */
    public synchronized void assume(long storedBytes) {
        assumedBytes = storedBytes;
        update();
    }

    /** Adds rows of the checkpoint. */
    public synchronized void counted(RowSizes more) {
        counted.add(more);
        update();
    }

    /** Records that all rows of the checkpoint are counted. */
    public synchronized void complete() {
        isComplete = true;
        update();
    }

    /** Whether the size no longer depends on an assumption. */
    public boolean isComplete() {
        return isComplete;
    }

    /** Replaces the compression ratios. */
    public synchronized void ratios(CompressionRatios next) {
        ratios = next;
        update();
    }

    /** Applies a commit whose rows are visible. The caller holds the commit lock. */
    public synchronized void committed(Change change, AppliedState state) {
        if (!hasBegun) {
            return;
        }
        changed.add(change.sizes());
        growth += change.sizes().storedBytes(ratios);
        dropped.addAll(change.dropped());
        if (!change.dropped().isEmpty() && state.allKeys() == 0) {
            knownGarbageBytes = Math.max(0, bytesWithGarbage());
        }
        update();
        if (growth > alarmGrowth) {
            alarmGrowth = Long.MAX_VALUE;
            alarm.run();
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
        long freed = -negative.storedBytes(ratios);
        changed.add(negative);
        growth -= freed;
        if (isLast) {
            dropped.remove();
        }
        knownGarbageBytes = dropped.isEmpty() ? 0 : Math.max(0, knownGarbageBytes - freed);
        update();
        return freed;
    }

    private long bytesWithGarbage() {
        long base = counted.storedBytes(ratios);
        return (isComplete ? base : Math.max(base, assumedBytes)) + changed.storedBytes(ratios);
    }

    private void update() {
        bytes = Math.max(0, bytesWithGarbage() - knownGarbageBytes);
        droppedCount = dropped.size();
    }

    /** The stored size of the live data, including what is dropped but not yet measured. */
    public long bytes() {
        return bytes;
    }

    /** The size before compression, which is exact if the count is complete and nothing is left to measure. */
    public synchronized long uncompressedBytes() {
        return Math.max(0, counted.storedBytes(CompressionRatios.NONE) + changed.storedBytes(CompressionRatios.NONE));
    }

    /** The stored size of a key without the rows of its elements. */
    public synchronized long bytesOf(byte[] key, byte[] row) {
        RowSizes sizes = new RowSizes();
        sizes.addKey(1, key.length, row);
        return sizes.storedBytes(ratios);
    }

    /** The net effect of all writes and deletions on {@link #bytes}, without that of the count and of new ratios. */
    public long growth() {
        return growth;
    }

    /** Sets the {@link #growth} above which the alarm is raised once, and that above which writers wait. */
    public synchronized void pace(long alarmAbove, long waitAbove) {
        alarmGrowth = alarmAbove;
        maxGrowth = waitAbove;
    }

    /** The {@link #growth} above which writers wait. */
    public long maxGrowth() {
        return maxGrowth;
    }

    boolean isEvictionBehind() {
        return growth > maxGrowth;
    }

    boolean isMeasuringBehind() {
        return droppedCount > MAX_DROPPED;
    }
}
