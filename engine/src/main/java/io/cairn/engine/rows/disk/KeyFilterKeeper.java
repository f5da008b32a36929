package io.cairn.engine.rows.disk;

import io.cairn.engine.budget.Claim;
import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.budget.PoolMember;
import io.cairn.engine.budget.RecentCount;
import io.cairn.engine.budget.Share;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.KeyFilterState;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.cold.KeySummary;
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
final class KeyFilterKeeper extends KeySummary implements PoolMember {
    private static final Logger LOG = LoggerFactory.getLogger(KeyFilterKeeper.class);
    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** On average, the properties of at most about this many files are read per period. */
    private static final int FILES_PER_PERIOD = 50;

    /** A save takes at most this fraction of the free disk space. */
    private static final int DISK_SHARE = 4;

    private final KeyFilter filter;
    private final SstIngester files;
    private final Path directory;
    private final MemoryPool pool;
    private final KeyFilterSizes sizes;
    private final Share share;
    private final RecentCount proofs = new RecentCount(0);
    private final Thread thread = Threads.daemon("key-filter", this::run);
    private volatile @Nullable Claim requested; // while a filter is about to be allocated
    private volatile boolean isBuilding;

    // Guarded by this.
    private long uncountedKeys; // by how much the estimate was too low at the last scan
    private boolean hasPurgedKeys; // the filter must be rebuilt before it is saved
    private long purges;
    private FamilyFiles metaFiles = FamilyFiles.UNKNOWN;
    private long listedNanos = Stopwatch.nanos();

    KeyFilterKeeper(KeyFilter filter, RocksDatabase database, SstIngester files, Path directory) {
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
        this.share = pool.join(Kind.KEY_FILTER, this);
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
            filter.loadIfDeferred();
            while (round()) {
                requested = null; // the filter that is being built has been allocated
            }
        } finally {
            isBuilding = false;
            requested = null;
        }
    }

    /** Deletes the saved filter. The one in memory stays in use until it has been rebuilt without the deleted keys. */
    synchronized void forgetDeletedKeys() {
        purges++;
        hasPurgedKeys = true;
        filter.deleteFiles();
    }

    @Override
    protected void review() {
        if (isScanning()) {
            return; // the scan is abandoned first if it lacks memory
        }
        if (isCrowdedOut()) {
            LOG.info("releasing the key filter until the memory pool has room bytes={}", filter.bytes());
            filter.release();
            delayRetry();
        }
        discardIfUseless();
    }

    /** Without a filter, or with a full one, new keys cost lookups in the files. A paused scan would hold two filters. */
    @Override
    protected boolean isUrgent() {
        return !filter.isReady()
                || hasPurgedKeys
                || isScanning()
                || sizes.isRebuildDue(filter.bytes(), filter.entries(), filter.entries());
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
            filter.release();
            filter.deleteFiles();
        } else if (!filter.isReady()
                && (filter.savedBytes() > sizes.maxBytes() || filter.logBytes() > 2 * filter.savedBytes())) {
            filter.deleteFiles();
        }
    }

    private @Nullable Scan loadOrBuildIfDue() {
        if (!filter.isReady() && filter.savedBytes() > 0) {
            if (filter.savedBytes() <= roomBytes()) {
                reserve(filter.savedBytes(), filter.savedBytes());
                filter.load(sizes.maxBytes());
            }
            return null;
        }
        boolean isSqueezed = claim().minBytes() < filter.bytes() && share.bytes() < filter.bytes();
        boolean isOptional = filter.isReady() && !hasPurgedKeys && !isSqueezed;
        if (!isIntact() || (isOptional && !sizes.isRebuildDue(filter.bytes(), filter.entries(), 0))) {
            return null; // the number of keys makes no difference
        }
        long estimate = estimatedKeys() + uncountedKeys;
        long keys = filter.isReady() ? Math.min(estimate, filter.entries()) : estimate;
        long roomBytes = roomBytes();
        KeyFilterSizes affordable = sizes.within(roomBytes);
        boolean isDue = isOptional
                ? sizes.isRebuildDue(filter.bytes(), filter.entries(), keys)
                        && affordable.isRebuildDue(filter.bytes(), filter.entries(), keys)
                : affordable.fits(keys);
        if (!isDue) {
            return null;
        }
        // A full filter grows by at least a quarter, which limits the number of scans.
        long minBytes = Math.max(tightBytes(keys), isOptional ? filter.bytes() / 4 * 5 : 0);
        long maxBytes = isSqueezed ? affordable.limited(minBytes) : affordable.bytesFor(keys);
        isBuilding = true;
        if (filter.bytes() + maxBytes > roomBytes) {
            filter.release();
        }
        return new Build(affordable.limited(reserve(Math.min(minBytes, maxBytes), maxBytes)));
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

    @Override
    public long bytes() {
        return filter.bytes();
    }

    /** It offers to give up its room for further keys only if that is a third of its size. */
    @Override
    public Claim claim() {
        double savedReads = proofs.update(filter.proofs());
        Claim request = requested;
        if (request != null) {
            return new Claim(request.minBytes(), request.maxBytes(), savedReads);
        }
        long bytes = filter.bytes();
        long tightBytes = tightBytes(filter.entries());
        return new Claim(tightBytes <= bytes / 3 * 2 && !filter.isBeingBuilt() ? tightBytes : bytes, bytes, savedReads);
    }

    private long tightBytes(long keys) {
        return Math.max(sizes.tightBytesFor(keys), pool.negligibleBytes());
    }

    /** Only the keeper's thread can free the filter, because that waits for a flush. */
    @Override
    public void resize(long bytes) {
        if (isBelowMinimum(bytes)) {
            LockSupport.unpark(thread);
        }
    }

    private boolean isBelowMinimum(long bytes) {
        return filter.bytes() > Math.max(bytes, pool.negligibleBytes()) && bytes < claim().minBytes();
    }

    /** The memory of a flush does not count, because it is returned before the filter could be released. */
    private boolean isCrowdedOut() {
        return isBelowMinimum(share.bytes())
                && filter.betweenFlushes(() -> {
                    pool.divide();
                    return isBelowMinimum(share.bytes());
                });
    }

    private long roomBytes() {
        return Math.max(pool.roomBytes(share), pool.negligibleBytes());
    }

    /** Has the pool make room for another filter beside the current one, and returns its size. */
    private long reserve(long minBytes, long maxBytes) {
        long heldBytes = filter.bytes();
        requested = new Claim(heldBytes + minBytes, heldBytes + maxBytes, 0);
        pool.divide();
        long bytes = Math.clamp(share.bytes() - heldBytes, minBytes, maxBytes);
        requested = Claim.exactly(heldBytes + bytes);
        pool.divide();
        return bytes;
    }

    // ---- statistics and closing

    KeyFilterState state() {
        boolean wasBuilding = isBuilding; // read first, because it is reset after the filter has become ready
        return filter.isReady() ? KeyFilterState.READY : wasBuilding ? KeyFilterState.BUILDING : KeyFilterState.OFF;
    }

    void stats(Map<String, Long> stats) {
        stats.put("key_filter_bytes", filter.bytes());
        stats.put("key_filter_share_bytes", share.bytes());
        stats.put("key_filter_keys", filter.entries());
        stats.put("key_filter_scans", scans());
    }

    /** Cancels a scan, waits for a save, and releases the filter. RocksDB must still be open. */
    void close() {
        endRounds();
        LockSupport.unpark(thread);
        Threads.join(thread);
        filter.closeFiles();
        synchronized (this) {
            filter.release();
        }
        share.close();
    }
}
