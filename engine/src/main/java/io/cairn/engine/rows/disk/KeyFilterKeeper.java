package io.cairn.engine.rows.disk;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.KeyFilterState;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.cold.KeySummary;
import io.cairn.engine.rows.cold.SummaryMemory;
import io.cairn.engine.rows.rocks.FamilyFiles;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.SstIngester;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds and saves the {@link KeyFilter} in the background when {@link KeyFilterSizes} calls for it, and releases it while
 * the {@link MemoryPool} has no room. Its decisions rest on estimates, and affect only speed and memory.
 *
 * <p>Life cycle: {@link #start} when recovery has ended, then {@link #close}. An empty store has its filter at once.
 *
 * <p>A store without the filter's file, such as a new generation, serves requests with RocksDB's own filters during the
 * scan.
 *
 * <p><i>Thread-safe.</i>
 */
final class KeyFilterKeeper extends KeySummary {
    private static final Logger LOG = LoggerFactory.getLogger(KeyFilterKeeper.class);
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The divisor of the pool size that gives the room that a new filter must leave. */
    private static final int MARGIN_SHARE = 16;

    /** On average, the properties of at most about this many files are read per period. */
    private static final int FILES_PER_PERIOD = 50;

    /** A save takes at most this fraction of the free disk space. */
    private static final int DISK_SHARE = 4;

    private final KeyFilter filter;
    private final SstIngester files;
    private final Path directory;
    private final MemoryPool pool;
    private final SummaryMemory memory;
    private final MemoryPool.Lease yielding;
    private final Thread thread = Threads.daemon("key-filter", this::run);
    private volatile KeyFilterSizes sizes;
    private volatile boolean isBuilding;

    // Guarded by this.
    private long uncountedKeys; // by how much the estimate was too low at the last scan
    private boolean hasPurgedKeys; // the filter must be rebuilt before it is saved
    private long purges;
    private FamilyFiles metaFiles = FamilyFiles.UNKNOWN;
    private long listedNanos = Stopwatch.nanos();

    /** @param yieldingBytes returns the memory that the row cache and the head table hold, and would yield to the filter */
    KeyFilterKeeper(
            KeyFilter filter, RocksDatabase database, SstIngester files, Path directory, LongSupplier yieldingBytes) {
        super("the key filter", database);
        this.filter = filter;
        this.files = files;
        this.directory = directory;
        this.sizes = KeyFilterSizes.of(database.tuning().options());
        this.pool = database.tuning().options().pool();
        if (!filter.isReady() && sizes.fits(0) && !database.hasRows(Family.META)) {
            buildEmpty();
        }
        this.isBuilding = sizes.fits(0);
        this.memory = new SummaryMemory(pool, filter::bytes, yieldingBytes);
        this.yielding = pool.yielding(() -> LockSupport.unpark(thread));
    }

    private void buildEmpty() {
        try {
            // Checked again once the build has started, because rows from the journal may just have been flushed.
            filter.build(sizes.bytesFor(0), bits -> !database.hasRows(Family.META));
        } catch (OutOfMemoryError e) {
            LOG.warn("cannot allocate the key filter; will retry reason=\"{}\"", e.getMessage());
        }
    }

    /** Starts the thread, unless that has been done before. */
    void start() {
        synchronized (thread) {
            if (thread.getState() == Thread.State.NEW && sizes.fits(0)) {
                thread.start();
            }
        }
    }

    private void run() {
        while (!isClosed()) {
            maintain();
            if (!isClosed()) { // a pause of the scan may have consumed the wake-up
                LockSupport.parkNanos(this, PERIOD_NANOS);
            }
        }
    }

    /** Does the work that is due, including a whole scan. */
    void maintain() {
        try {
            while (round()) {
                memory.settle(); // the filter that is being built has been allocated
            }
        } finally {
            isBuilding = false;
            memory.settle();
        }
    }

    /** Deletes the saved filter. The one in memory stays in use until it has been rebuilt without the deleted keys. */
    synchronized void forgetDeletedKeys() {
        purges++;
        hasPurgedKeys = true;
        filter.deleteFiles();
    }

    /** Sets whether the filter does without room for further keys. A much larger one is then rebuilt. */
    void keepSmall(boolean isSmall) {
        sizes = KeyFilterSizes.of(database.tuning().options()).small(isSmall);
    }

    @Override
    protected void review() {
        if (isScanning()) {
            return; // the scan is abandoned first if it lacks memory
        }
        if (isCrowdedOut()) {
            LOG.info("releasing the key filter until the memory pool has room bytes={}", filter.bytes());
            release();
            delayRetry();
        }
        discardIfUseless();
    }

    /** Without a filter, each new key costs a lookup in the files. */
    @Override
    protected boolean isUrgent() {
        return !filter.isReady() || hasPurgedKeys;
    }

    @Override
    protected @Nullable Scan beginIfDue() throws IOException {
        Scan scan = loadOrBuildIfDue();
        if (scan == null) {
            saveIfDue();
        }
        return scan;
    }

    private void discardIfUseless() {
        if (KeyFilterSizes.isSaturated(filter.bytes(), filter.entries())) {
            LOG.info(
                    "discarding the key filter, which has too many keys keys={} bytes={}",
                    filter.entries(),
                    filter.bytes());
            release();
            filter.deleteFiles();
        } else if (!filter.isReady()
                && (filter.savedBytes() > sizes.maxBytes() || filter.logBytes() > 2 * filter.savedBytes())) {
            filter.deleteFiles();
        }
    }

    private @Nullable Scan loadOrBuildIfDue() {
        if (!filter.isReady() && filter.savedBytes() > 0) {
            if (reserve(filter.savedBytes())) {
                filter.load(sizes.maxBytes());
            }
            return null;
        }
        if (!isIntact()
                || (filter.isReady() && !hasPurgedKeys && !sizes.isRebuildDue(filter.bytes(), filter.entries(), 0))) {
            return null; // the number of keys makes no difference
        }
        long estimate = estimatedKeys() + uncountedKeys;
        long keys = filter.isReady() ? Math.min(estimate, filter.entries()) : estimate;
        boolean isDue = (filter.isReady() && !hasPurgedKeys)
                ? sizes.isRebuildDue(filter.bytes(), filter.entries(), keys)
                : sizes.fits(keys);
        long bytes = sizes.bytesFor(keys);
        if (isDue && hasRoom(bytes - filter.bytes())) {
            isBuilding = true;
            if (!hasRoom(bytes)) {
                release();
            }
            if (reserve(bytes)) {
                return new Build(bytes);
            }
        }
        return null;
    }

    /** Adds up all files. RocksDB's own estimate extrapolates from a few, and can be wrong by a large factor. */
    private long estimatedKeys() {
        long periods = metaFiles.files().size() / FILES_PER_PERIOD;
        if (Stopwatch.nanos() - listedNanos >= periods * PERIOD_NANOS) {
            metaFiles = metaFiles.updated(database, Family.META);
            listedNanos = Stopwatch.nanos();
        }
        return Math.max(0, metaFiles.sum(file -> file.rows() - file.deletions()));
    }

    /** The scan that adds all keys in RocksDB to a new filter. */
    private final class Build implements Scan {
        private final long formerBytes = filter.bytes();
        private final long formerPurges = purges;
        private final long estimate = estimatedKeys();
        private final long[] hashes = new long[BloomBits.BATCH_HASHES];
        private final BloomBits into;
        private long keys;

        Build(long bytes) {
            into = filter.beginBuild(bytes);
        }

        @Override
        public boolean isObsolete() {
            return isCrowdedOut();
        }

        @Override
        public byte @Nullable [] read(Step step) {
            try (RowCursor rows = step.cursor(Family.META)) {
                for (rows.seekToFirst(); rows.valid() && !step.isOver() && !isCrowdedOut(); ) {
                    int count = 0;
                    for (; count < hashes.length && rows.valid(); rows.next()) {
                        hashes[count++] = RowHash.wideOfMetaKey(rows.key());
                    }
                    into.add(hashes, count);
                    keys += count;
                    step.pauseAfter(count);
                }
                return rows.valid() ? rows.key() : null;
            }
        }

        @Override
        public void ended(boolean isComplete) throws IOException {
            filter.endBuild(isComplete);
            memory.discarded(isComplete ? formerBytes : into.bytes());
            if (isComplete) {
                hasPurgedKeys = purges != formerPurges;
                LOG.debug("built the key filter keys={} bytes={}", filter.entries(), into.bytes());
                uncountedKeys = Math.max(0, keys - Math.max(estimate, estimatedKeys()));
                saveIfDue();
            }
        }
    }

    private void saveIfDue() throws IOException {
        if (!filter.isReady() || hasPurgedKeys) {
            return;
        }
        long bytes = filter.bytes();
        boolean isDue =
                filter.savedBytes() == 0 ? sizes.isWorthSaving(filter.entries()) : filter.logBytes() > bytes / 2;
        if (isDue && bytes <= directory.toFile().getUsableSpace() / DISK_SHARE) {
            filter.save(files::storeFlushId);
        }
    }

    // ---- memory

    private boolean isNegligible(long bytes) {
        return bytes <= memory.negligibleBytes();
    }

    /** The memory of a flush does not count, because it is returned before the filter could be released. */
    private boolean isCrowdedOut() {
        return !isNegligible(filter.bytes())
                && memory.roomBytes() < 0
                && filter.betweenFlushes(() -> memory.roomBytes() < 0);
    }

    private boolean hasRoom(long moreBytes) {
        return isNegligible(filter.bytes() + moreBytes)
                || moreBytes + pool.bytes() / MARGIN_SHARE <= memory.roomBytes();
    }

    /** Makes the others yield the memory for another filter, or returns false if they cannot. */
    private boolean reserve(long bytes) {
        if (!hasRoom(bytes)) {
            return false;
        }
        memory.reserve(bytes);
        return true;
    }

    private void release() {
        memory.discarded(filter.bytes());
        filter.release();
        memory.collect();
    }

    // ---- statistics and closing

    KeyFilterState state() {
        boolean wasBuilding = isBuilding; // read first, because it is reset after the filter has become ready
        return filter.isReady() ? KeyFilterState.READY : wasBuilding ? KeyFilterState.BUILDING : KeyFilterState.OFF;
    }

    void stats(Map<String, Long> stats) {
        stats.put("key_filter_bytes", filter.bytes());
        stats.put("key_filter_keys", filter.entries());
        stats.put("key_filter_scans", scans());
    }

    /** Cancels a scan, waits for a save, and releases the filter. RocksDB must still be open. */
    void close() {
        endRounds();
        LockSupport.unpark(thread);
        Threads.join(thread);
        yielding.close();
        filter.closeFiles();
        synchronized (this) {
            release();
        }
        memory.close();
    }
}
