package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.Phase;
import io.cairn.engine.rows.Refill;
import io.cairn.engine.rows.cache.CachedRows;
import io.cairn.engine.rows.cache.HotRows;
import io.cairn.engine.rows.cache.RowCache;
import io.cairn.engine.rows.rocks.CompressionStatistics;
import io.cairn.engine.rows.rocks.KeyRanges;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what {@link CacheWarmer} reads after the store is opened. If all data fits into the row cache, that is
 * everything. Otherwise it is first the rows that were hot before, of which this class keeps a hint in the file
 * {@code HOT_ROWS}.
 *
 * <p>The keys, and each large collection in the order of the {@link CollectionQueue}, are scanned in several key ranges
 * at once.
 *
 * <p>The phase of the engine decides whether the refill waits for a backlog, or clients for the refill.
 *
 * <p><i>Thread-safe.</i>
 */
final class CacheRefill {
    static final String FILE = "HOT_ROWS";

    private static final Logger LOG = LoggerFactory.getLogger(CacheRefill.class);

    /** A point read costs as much as scanning this many rows, so sparser hot rows are left to be read on demand. */
    private static final int SCANNED_PER_HOT_ROW_MAX = 64;

    private static final int BYTES_PER_SCANNED_ROW = 256;
    private static final long SAVE_MILLIS = 60_000;

    /** The period grows by a millisecond per this many cached rows, so that saving takes 1 % of the time at most. */
    private static final int ROWS_PER_MILLI = 100;

    /** A refill is short, which means a few seconds, up to this many stored rows and bytes, including outdated ones. */
    private static final long SHORT_ROWS = 10_000_000;

    private static final long SHORT_BYTES = 2L << 30;

    private final RocksDatabase database;
    private final CachedRows cache;
    private final Function<Predicate<Family>, CacheWarmer> warmers;
    private final CollectionQueue collections = new CollectionQueue(HeapLimit.heapBytes());
    private final Path hint;
    private final CacheFit fit;
    private volatile @Nullable Thread thread;
    private volatile int scanThreads = WarmupPace.THREADS;
    private volatile boolean isBrief;
    private long lastSaveMillis = Long.MIN_VALUE;

    /** @param warmers creates a warmer, given the column families whose scans are dispensable at any moment */
    CacheRefill(
            RocksDatabase database,
            CompressionStatistics compression,
            Path directory,
            CachedRows cache,
            Function<Predicate<Family>, CacheWarmer> warmers) {
        this.database = database;
        this.hint = directory.resolve(FILE);
        this.cache = cache;
        this.fit = new CacheFit(database, compression, cache, Files.exists(hint));
        this.warmers = warmers;
    }

    /** Starts the warm-up, unless it has been started before. The caller holds the commit lock. */
    void start(ToLongFunction<byte[]> versionOfElements) {
        if (thread == null && !database.isClosed()) {
            thread = started(() -> run(versionOfElements));
        }
    }

    private static Thread started(Runnable work) {
        return Threads.startDaemon("cache-refill", () -> runOrLog(work));
    }

    private static void runOrLog(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException | Error e) {
            // Either the store was closed, or a later read of these rows reports the same error.
            LOG.debug("cache warm-up stopped; the cache is filled on demand", e);
        }
    }

    Refill state() {
        return !isRunning() ? Refill.NONE : isBrief ? Refill.BRIEF : Refill.OTHER;
    }

    private boolean isRunning() {
        Thread running = thread;
        return running != null && running.isAlive();
    }

    /** Loads the elements of a set, hash or sorted set next, because clients are using it. It does not block. */
    void request(long version) {
        collections.request(version);
    }

    private void run(ToLongFunction<byte[]> versionOfElements) {
        RowCache keys = cache.of(RowCache.Kind.METAS);
        RowCache elements = cache.of(RowCache.Kind.ELEMENTS);
        RefillDemand demand = new RefillDemand(keys, elements, collections::isServingRequest, Stopwatch::nanos);
        CacheWarmer warmer = warmers.apply(demand::isDispensable);
        Thread loader = null;
        try {
            prepare(warmer);
            loader = started(() -> loadCollections(warmer, elements));
            boolean withValues = fit.fits(Family.META, Family.VALUES);
            // A backlog needs only the heads, and once the JIT compiler has run, the scan takes clients little time.
            demand.omitsWantedValues(() -> !withValues && database.priorities().phase() == Phase.WARMING);
            Consumer<byte[]> found = row -> collections.add(versionOfElements.applyAsLong(row));
            if (fit.fits(Family.META)) {
                scan(Family.META, (from, to) -> warmer.keys(from, to, keys, withValues, found));
            }
        } finally {
            collections.keysEnded();
            if (loader != null) {
                Threads.join(loader);
            }
            collections.close();
        }
    }

    private void prepare(CacheWarmer warmer) {
        database.tuning().options().pool().divide(); // the store that this one replaces may just have been closed
        WarmupPace.awaitTurn(database);
        if (!fitsCompletely()) {
            warmHotRows(warmer);
            return;
        }
        collections.acceptRequests();
        isBrief = isShort();
        if (isBrief) {
            // Further threads would only delay the JIT compiler, for whose code they are waiting.
            scanThreads = Math.min(scanThreads, Runtime.getRuntime().availableProcessors());
        }
    }

    /** Loads collections until the cache is full. */
    private void loadCollections(CacheWarmer warmer, RowCache elements) {
        for (boolean hasRoom = fit.fits(Family.ROWS); hasRoom; ) {
            long version = collections.take();
            hasRoom = version != CollectionQueue.END
                    && elements.complete(
                            version,
                            () -> scan(
                                    Family.ROWS,
                                    firstKey(version),
                                    firstKey(version + 1),
                                    (from, to) -> warmer.elements(from, to, elements)));
        }
    }

    private static byte[] firstKey(long version) {
        return ByteBuffer.allocate(Long.BYTES).putLong(version).array();
    }

    private boolean isShort() {
        return database.estimatedRows(Family.META) + database.estimatedRows(Family.ROWS) <= SHORT_ROWS
                && database.fileBytes() <= SHORT_BYTES;
    }

    /** Whether all keys, values and elements fit into the cache. */
    boolean fitsCompletely() {
        return fit.fitsCompletely();
    }

    private void warmHotRows(CacheWarmer warmer) {
        HotRows hot;
        try {
            if (!Files.exists(hint)) {
                return;
            }
            hot = HotRows.read(hint);
        } catch (IOException e) {
            LOG.warn("ignoring the list of hot rows; the cache is filled on demand reason=\"{}\"", e.getMessage());
            return;
        }
        if (isDense(hot.keys(), Family.META)) {
            scan(Family.META, (from, to) -> warmer.hotRows(Family.META, from, to, hot, cache.of(RowCache.Kind.METAS)));
        }
        if (isDense(hot.elements(), Family.ROWS)) {
            scan(
                    Family.ROWS,
                    (from, to) -> warmer.hotRows(Family.ROWS, from, to, hot, cache.of(RowCache.Kind.ELEMENTS)));
        }
    }

    /** Long rows count by their size. A scan would also load every blob, so it is not used for elements that have many. */
    private boolean isDense(long hotRows, Family family) {
        long bytes = database.bytes(family) + (family == Family.META ? database.bytes(Family.VALUES) : 0);
        long cost = Math.max(database.estimatedRows(family), bytes / BYTES_PER_SCANNED_ROW);
        return hotRows > 0
                && hotRows >= cost / SCANNED_PER_HOT_ROW_MAX
                && database.blobBytes(family) <= database.tuning().options().workBytes();
    }

    private void scan(Family family, BiPredicate<byte[], byte @Nullable []> part) {
        scan(family, new byte[0], null, part);
    }

    /** Scans a range in parallel parts, the last one on this thread, and returns whether all of them were completed. */
    private boolean scan(
            Family family, byte[] from, byte @Nullable [] to, BiPredicate<byte[], byte @Nullable []> part) {
        List<byte[]> starts = new ArrayList<>(List.of(from));
        runOrLog(() -> starts.addAll(KeyRanges.boundaries(database, family, from, to, scanThreads)));
        List<Thread> threads = new ArrayList<>();
        AtomicInteger completed = new AtomicInteger();
        try {
            for (int i = 1; i < starts.size(); i++) {
                byte[] low = starts.get(i - 1);
                byte[] high = starts.get(i);
                threads.add(started(() -> completed.addAndGet(part.test(low, high) ? 1 : 0)));
            }
            runOrLog(() -> completed.addAndGet(part.test(starts.get(starts.size() - 1), to) ? 1 : 0));
        } finally {
            threads.forEach(Threads::join);
        }
        return completed.get() == starts.size();
    }

    /** Saves the hint if that is due. */
    synchronized void saveIfDue(long nowMillis) {
        if (lastSaveMillis == Long.MIN_VALUE) {
            lastSaveMillis = nowMillis;
        } else if (nowMillis - lastSaveMillis >= SAVE_MILLIS + cache.rowCount() / ROWS_PER_MILLI) {
            lastSaveMillis = nowMillis;
            save();
        }
    }

    /** Saves the hint if a start would use it. A node that is idle or still warming up keeps its earlier one. */
    synchronized void save() {
        if (isRunning() || database.isClosed() || fitsCompletely()) {
            return;
        }
        HotRows hot = cache.hotRows();
        try {
            if (isDense(hot.keys(), Family.META) || isDense(hot.elements(), Family.ROWS)) {
                hot.write(hint);
            }
        } catch (IOException e) {
            LOG.warn(
                    "cannot save the list of hot rows; a restart warms the cache more slowly reason=\"{}\"",
                    e.toString());
        }
    }

    /** Waits for the warm-up to end. The store must be closed. */
    void close() {
        Thread running = thread;
        if (running != null) {
            Threads.join(running);
        }
    }
}
