package io.cairn.engine.rows.disk;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.KeyFilterState;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.rocks.FamilyFiles;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.SstIngester;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds and saves the {@link KeyFilter} in the background when {@link KeyFilterSizes} calls for it, and releases it while
 * the {@link MemoryPool} has no room. Its decisions rest on estimates, and affect only speed and memory.
 *
 * <p>Life cycle: {@link #start} when recovery has ended, then {@link #close}. An empty store has its filter at once.
 *
 * <p><i>Thread-safe.</i>
 */
final class KeyFilterKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(KeyFilterKeeper.class);
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The delay after a failure or a lack of memory. It doubles if these recur within the longest delay. */
    private static final long MIN_RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long MAX_RETRY_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** A scan reopens its cursor after this many batches, because a cursor keeps compacted files on disk. */
    private static final int BATCHES_PER_CURSOR = 32;

    /** The divisors of the pool size that give a negligible size, and the room that a new filter must leave. */
    private static final int NEGLIGIBLE_SHARE = 32;

    private static final int MARGIN_SHARE = 16;

    /** On average, the properties of at most about this many files are read per period. */
    private static final int FILES_PER_PERIOD = 50;

    /** A save takes at most this fraction of the free disk space. */
    private static final int DISK_SHARE = 4;

    private final KeyFilter filter;
    private final RocksDatabase database;
    private final SstIngester files;
    private final Path directory;
    private final KeyFilterSizes sizes;
    private final MemoryPool pool;
    private final LongSupplier rowCacheBytes;
    private final MemoryPool.Lease counted;
    private final MemoryPool.Lease yielding;
    private final Thread thread = Threads.daemon("key-filter", this::run);
    private final AtomicLong scans = new AtomicLong();
    private volatile long reservedBytes; // what the filter will hold once an allocation in progress has ended
    private volatile boolean isBuilding;
    private volatile boolean isClosed;

    // Guarded by this.
    private long uncountedKeys; // by how much the estimate was too low at the last scan
    private FamilyFiles metaFiles = FamilyFiles.UNKNOWN;
    private long listedNanos = Stopwatch.nanos();
    private long garbageBytes;
    private long retryNanos = MIN_RETRY_NANOS;
    private long notBeforeNanos = Stopwatch.nanos();

    /** @param rowCacheBytes returns the memory that the row cache holds, and would yield to the filter */
    KeyFilterKeeper(
            KeyFilter filter, RocksDatabase database, SstIngester files, Path directory, LongSupplier rowCacheBytes) {
        this.filter = filter;
        this.database = database;
        this.files = files;
        this.directory = directory;
        this.rowCacheBytes = rowCacheBytes;
        this.sizes = KeyFilterSizes.of(database.tuning().options());
        this.pool = database.tuning().options().pool();
        if (!filter.isReady() && sizes.fits(0) && !database.hasRows(Family.META)) {
            buildEmpty();
        }
        this.isBuilding = sizes.fits(0);
        this.counted = pool.count(() -> Math.max(reservedBytes, filter.bytes()));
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
        while (!isClosed) {
            maintain();
            if (!isClosed) { // a pause of the scan may have consumed the wake-up
                LockSupport.parkNanos(this, PERIOD_NANOS);
            }
        }
    }

    /** Does the work that is due. */
    synchronized void maintain() {
        try {
            if (isCrowdedOut()) {
                LOG.info("releasing the key filter until the memory pool has room bytes={}", filter.bytes());
                release();
                delayRetry();
            }
            discardIfUseless();
            if (Stopwatch.nanos() - notBeforeNanos >= 0) {
                loadOrBuildIfDue();
                saveIfDue();
            }
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            delayRetry();
            LOG.warn("cannot build or save the key filter; will retry reason=\"{}\"", e.toString());
        } finally {
            isBuilding = false;
            reservedBytes = 0;
            collectGarbage();
        }
    }

    private void delayRetry() {
        notBeforeNanos = Stopwatch.nanos() + retryNanos;
        retryNanos = Math.min(MAX_RETRY_NANOS, 2 * retryNanos);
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

    private void loadOrBuildIfDue() {
        if (!filter.isReady() && filter.savedBytes() > 0) {
            if (reserve(filter.savedBytes())) {
                filter.load(sizes.maxBytes());
            }
            return;
        }
        if (!isIntact() || (filter.isReady() && !sizes.isRebuildDue(filter.bytes(), filter.entries(), 0))) {
            return; // the number of keys makes no difference
        }
        long estimate = estimatedKeys() + uncountedKeys;
        long keys = filter.isReady() ? Math.min(estimate, filter.entries()) : estimate;
        boolean isDue =
                filter.isReady() ? sizes.isRebuildDue(filter.bytes(), filter.entries(), keys) : sizes.fits(keys);
        long bytes = sizes.bytesFor(keys);
        if (isDue && hasRoom(bytes - filter.bytes())) {
            isBuilding = true;
            if (!hasRoom(bytes)) {
                release();
            }
            if (reserve(bytes)) {
                build(bytes);
            }
        }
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

    private void build(long bytes) {
        long unusedBytes = bytes;
        long formerBytes = filter.bytes();
        try {
            if (filter.build(bytes, this::scan)) {
                unusedBytes = formerBytes;
                LOG.debug("built the key filter keys={} bytes={}", filter.entries(), bytes);
            } else {
                delayRetry();
            }
        } finally {
            garbageBytes += unusedBytes;
        }
    }

    /** Adds all keys in RocksDB to a filter, and returns false if it has given up. */
    private boolean scan(BloomBits into) {
        scans.incrementAndGet();
        WarmupPace pace = new WarmupPace(database, family -> false, () -> false);
        long rowBytes = pace.rowBytes(Family.META, false);
        long[] hashes = new long[BloomBits.BATCH_HASHES];
        long estimate = estimatedKeys();
        long keys = 0;
        for (byte[] from = {}; from != null; ) {
            try (RowCursor rows = database.cursor(Family.META, from, null, ReadMode.DISK_ONCE)) {
                rows.seekToFirst();
                for (int batch = 0; batch < BATCHES_PER_CURSOR && rows.valid(); batch++) {
                    if (isClosed || isCrowdedOut()) {
                        return false;
                    }
                    int count = 0;
                    for (; count < hashes.length && rows.valid(); rows.next()) {
                        hashes[count++] = RowHash.wideOfMetaKey(rows.key());
                    }
                    into.add(hashes, count);
                    keys += count;
                    LockSupport.parkNanos(this, pace.diskPauseNanos(count, rowBytes));
                }
                from = rows.valid() ? rows.key() : null;
            }
        }
        uncountedKeys = Math.max(0, keys - Math.max(estimate, estimatedKeys()));
        return isIntact();
    }

    private boolean isIntact() {
        return database.corruption().files().isEmpty();
    }

    private void saveIfDue() throws IOException {
        if (!filter.isReady()) {
            return;
        }
        long bytes = filter.bytes();
        boolean isDue =
                filter.savedBytes() == 0 ? sizes.isWorthSaving(filter.entries()) : filter.logBytes() > bytes / 2;
        if (isDue && bytes <= directory.toFile().getUsableSpace() / DISK_SHARE) {
            filter.save(files::storeFlushId);
        }
        if (Stopwatch.nanos() - notBeforeNanos > MAX_RETRY_NANOS) {
            retryNanos = MIN_RETRY_NANOS;
        }
    }

    // ---- memory

    /** The memory of the pool that is free or in the row cache. */
    private long roomBytes() {
        return pool.isLimited() ? pool.freeBytes() + rowCacheBytes.getAsLong() : Long.MAX_VALUE;
    }

    private boolean isNegligible(long bytes) {
        return bytes <= pool.bytes() / NEGLIGIBLE_SHARE;
    }

    /** The memory of a flush does not count, because it is returned before the filter could be released. */
    private boolean isCrowdedOut() {
        return !isNegligible(filter.bytes()) && roomBytes() < 0 && filter.betweenFlushes(() -> roomBytes() < 0);
    }

    private boolean hasRoom(long moreBytes) {
        return isNegligible(filter.bytes() + moreBytes) || moreBytes + pool.bytes() / MARGIN_SHARE <= roomBytes();
    }

    /** Makes the row cache yield the memory for another filter, or returns false if it cannot. */
    private boolean reserve(long bytes) {
        if (!hasRoom(bytes)) {
            return false;
        }
        reservedBytes = filter.bytes() + bytes;
        pool.makeRoom();
        return true;
    }

    private void release() {
        garbageBytes += filter.bytes();
        filter.release();
        collectGarbage();
    }

    /** Only a garbage collection can free memory that lock-free readers may refer to. */
    private void collectGarbage() {
        if (!isNegligible(garbageBytes)) {
            garbageBytes = 0;
            System.gc();
        }
    }

    // ---- statistics and closing

    KeyFilterState state() {
        boolean wasBuilding = isBuilding; // read first, because it is reset after the filter has become ready
        return filter.isReady() ? KeyFilterState.READY : wasBuilding ? KeyFilterState.BUILDING : KeyFilterState.OFF;
    }

    void stats(Map<String, Long> stats) {
        stats.put("key_filter_bytes", filter.bytes());
        stats.put("key_filter_keys", filter.entries());
        stats.put("key_filter_scans", scans.get());
    }

    /** Cancels a scan, waits for a save, and releases the filter. RocksDB must still be open. */
    void close() {
        isClosed = true;
        LockSupport.unpark(thread);
        Threads.join(thread);
        yielding.close();
        filter.closeFiles();
        synchronized (this) {
            release();
        }
        counted.close();
    }
}
