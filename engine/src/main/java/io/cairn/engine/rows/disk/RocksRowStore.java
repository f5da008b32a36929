package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MergedCursor;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowFiles;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.buffer.Window;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.bulk.BulkLoad;
import io.cairn.engine.rows.bulk.NewFiles;
import io.cairn.engine.rows.cache.CacheMemory;
import io.cairn.engine.rows.cache.CommitListener;
import io.cairn.engine.rows.cache.GapCursor;
import io.cairn.engine.rows.cache.Gaps;
import io.cairn.engine.rows.cache.KeyFilter;
import io.cairn.engine.rows.cache.RandomKeys;
import io.cairn.engine.rows.cache.RangeCache;
import io.cairn.engine.rows.cache.RangeCursor;
import io.cairn.engine.rows.cache.RowCache;
import io.cairn.engine.rows.rocks.ReadAhead;
import io.cairn.engine.rows.rocks.RocksCheckpoint;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksDirectory;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.rows.rocks.RocksWriter;
import io.cairn.engine.rows.rocks.SortedFiles;
import io.cairn.wal.BootId;
import io.cairn.wal.ThreadEnd;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.DoubleConsumer;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The row store on disk: RocksDB behind a write buffer and caches. This class says which is asked when.
 *
 * <ul>
 *   <li>Every {@link Family} is a column family whose id is its ordinal; a directory where that is not so is refused.
 *   <li>Rows wait in the {@link WriteBuffer} and come to RocksDB many batches at a time ({@link SortedFiles}); readers do not notice.
 *   <li>A crash takes whole batches, never a part of one. A power cut takes what was not flushed (see {@link #persisted}), a kill only the last
 *       moments. Close is like a kill.
 *   <li>A directory with missing or damaged files is refused and left as it is.
 * </ul>
 *
 * <p>Life cycle: {@link #open}, use, close; a {@link BulkLoad} makes the files of a whole one. Close waits for reads under way; what needs
 * RocksDB throws after it.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RocksRowStore implements RowStore {
    private static final Logger LOG = LoggerFactory.getLogger(RocksRowStore.class);

    /** Of the row cache's memory, one part in so many is for elements of large collections. */
    private static final int ELEMENTS_SHARE = 2;

    /** And one in so many for nodes of indexes. */
    private static final int NODES_SHARE = 16;

    /** One part in so many, as much again in the heap, is for ranges that cursors have read. */
    private static final int RANGES_SHARE = 8;

    /** And one part in so many, but no more of the heap either, in which it stands, for the filter of all keys. */
    private static final int KEYS_SHARE = 16;

    /** Long rows come to RocksDB in one batch, with those of a full window. */
    private static final long BATCH_BYTES_MAX = Integer.MAX_VALUE - (64L << 20);

    private static final long RECLAIMED_BYTES_LEAST = 8 << 20;

    private static final long AHEAD_BYTES_MAX = 4 << 20;

    /** What is read ahead at a time takes at most one part in so many of the block cache. */
    private static final int AHEAD_SHARE = 16;

    private final RocksDatabase database;
    private final SortedFiles files;
    private final RocksWriter writer;
    private final RocksOptions options;
    private final CacheMemory memory;
    private final @Nullable RowCache metas;
    private final @Nullable RowCache elements;
    private final @Nullable RowCache nodes;
    private final @Nullable RangeCache ranges;
    private final KeyFilter keys;
    private final ReentrantLock writing = new ReentrantLock();

    private final WriteBuffer buffer;
    private volatile Runnable beforeFlush = () -> {};

    /** Of the families of which no ranges are cached: where readers find no rows. */
    private final Map<Family, Gaps> gaps = newGaps();

    /** And where RocksDB has none: its cursor has to find its next row, though the write buffer has one before that. */
    private final Map<Family, Gaps> flushedGaps = newGaps();

    private final RandomKeys randomKeys = new RandomKeys();

    /** All of the above that follow commits, in the order in which they have to hear of one. */
    private final CommitListener[] listeners;

    private final ReadAhead ahead;
    private volatile @Nullable Thread refill;

    private RocksRowStore(RocksDatabase database, RocksWriter writer, Path directory, RocksOptions options) {
        this.database = database;
        this.writer = writer;
        this.files = new SortedFiles(database, writer, directory);
        this.buffer = new WriteBuffer(new Flush(), options.writeBufferBytes(), directory, files.flushedFrame());
        this.options = options;
        long cacheBytes = options.rowCacheBytes();
        long elementsBytes = cacheBytes / ELEMENTS_SHARE;
        long nodesBytes = cacheBytes / NODES_SHARE;
        long heapBytes = Runtime.getRuntime().maxMemory();
        this.memory = new CacheMemory(cacheBytes);
        this.metas = cache(RowCache.Kind.METAS, cacheBytes - elementsBytes - nodesBytes);
        this.elements = cache(RowCache.Kind.ELEMENTS, elementsBytes);
        this.nodes = cache(RowCache.Kind.NODES, nodesBytes);
        memory.shareAmong(
                Stream.of(metas, elements, nodes).filter(Objects::nonNull).toList());
        this.ranges = cacheBytes > 0 ? new RangeCache(cacheBytes / RANGES_SHARE) : null;
        this.keys = new KeyFilter(
                Math.min(cacheBytes, heapBytes) / KEYS_SHARE,
                !buffer.hasRows(Family.META) && !database.hasRows(Family.META));
        this.listeners = Stream.concat(
                        gaps.values().stream(), Stream.of(randomKeys, keys, metas, elements, nodes, ranges))
                .filter(Objects::nonNull)
                .toArray(CommitListener[]::new);
        this.ahead = new ReadAhead(database::warm, Math.min(AHEAD_BYTES_MAX, options.blockCacheBytes() / AHEAD_SHARE));
    }

    private static Map<Family, Gaps> newGaps() {
        return Stream.of(Family.SYSTEM, Family.META, Family.EXPIRES)
                .collect(Collectors.toMap(family -> family, Gaps::new));
    }

    private final class Flush implements WriteBuffer.Target {
        @Override
        public void flush(Window window, DoubleConsumer progress) {
            beforeFlush.run();
            files.flush(window, progress);
            flushedGaps.forEach(
                    (family, known) -> known.put(window.table(family).sorted(List.of())));
        }

        @Override
        public long bytesPerSecond() {
            return files.bytesPerSecond();
        }
    }

    private @Nullable RowCache cache(RowCache.Kind kind, long bytes) {
        return bytes > 0 ? new RowCache(kind, bytes, memory) : null;
    }

    /**
     * Opens the store in a directory, which is created if it does not exist.
     *
     * @throws CorruptStoreException if files are missing or damaged
     */
    public static RocksRowStore open(Path directory, RocksOptions options) {
        return open(directory, options, BootId.current());
    }

    /**
     * The same.
     *
     * @param bootId names the time for which the page cache lives
     */
    public static RocksRowStore open(Path directory, RocksOptions options, String bootId) {
        RocksDatabase database = RocksDirectory.open(directory, options, bootId);
        RocksWriter writer = new RocksWriter(database, directory);
        try {
            return new RocksRowStore(database, writer, directory, options);
        } catch (RuntimeException | Error e) {
            writer.close();
            throw e;
        }
    }

    /**
     * Opens the store in a directory for looking at what is flushed of it; nothing is changed. After a crash only SYSTEM is sure to be whole.
     *
     * @throws CorruptStoreException if files are missing or damaged
     */
    public static RowView look(Path directory, RocksOptions options) {
        RocksDirectory.requireWhole(directory);
        return RocksCheckpoint.open(directory, options, false);
    }

    /** For tests. */
    public RocksDB db() {
        return database.db();
    }

    // ---- reads

    @Override
    public byte @Nullable [] get(Family family, byte[] key, ReadOptions mode) {
        if (family == Family.META) {
            byte[] name = MetaKey.name(key);
            return meta(RowHash.of(MetaKey.namespace(key), name), MetaKey.namespace(key), name, mode);
        }
        return find(cache(family), family, RowHash.of(key), 0, key, mode);
    }

    @Override
    public byte @Nullable [] meta(int hash, int namespace, byte[] key, ReadOptions mode) {
        return find(metas, Family.META, hash, namespace, key, mode);
    }

    @Override
    public int touchMetas(int namespace, int[] hashes, int count) {
        return metas == null ? 0 : metas.touch(hashes, count);
    }

    @Override
    public int touchElements(long version, int[] hashes, int count) {
        return elements == null ? 0 : elements.touch(hashes, count);
    }

    @Override
    public byte @Nullable [] peekPrefix(int hash, int namespace, byte[] key, int most) {
        return metas == null ? null : metas.peekPrefix(hash, namespace, key, most);
    }

    /** Looks where the newest rows are first: cache, write buffer, RocksDB. */
    private byte @Nullable [] find(
            @Nullable RowCache cache, Family family, int hash, int namespace, byte[] key, ReadOptions mode) {
        if (cache == null) {
            return behindCache(family, hash, namespace, key, mode);
        }
        byte[] cached = cache.find(hash, namespace, key);
        if (cached != RowCache.MISS) {
            return ofCache(cached);
        }
        if (family == Family.META && keys.provesAbsent(hash)) {
            return null;
        }
        int stamp = cache.stamp(hash);
        byte[] row = behindCache(family, hash, namespace, key, mode);
        if (family == Family.META || mode.fillsCaches()) {
            cache.fill(hash, namespace, key, row, stamp);
        }
        return row;
    }

    private byte @Nullable [] behindCache(Family family, int hash, int namespace, byte[] key, ReadOptions mode) {
        byte[] row = buffer.find(family, hash, namespace, key);
        return row == null ? database.get(family, family.fullKey(namespace, key), mode) : orNull(row);
    }

    private byte @Nullable [] ofCache(byte[] row) {
        requireOpen();
        return orNull(row);
    }

    private static byte @Nullable [] orNull(byte[] row) {
        return row == RowChanges.DELETED ? null : row;
    }

    @Override
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadOptions mode) {
        Gaps empty = gaps.get(family);
        if (empty != null) {
            return GapCursor.of(empty, from, to, mode, (first, patient) -> stored(family, first, to, mode, patient));
        }
        RangeCache known = ranges;
        if (known != null && to != null) {
            requireOpen();
            RowCursor cursor =
                    known.cursor(family, from, to, mode.fillsCaches(), new BehindRanges(family, from, to, mode));
            if (cursor != null) {
                return cursor;
            }
        }
        return stored(family, from, to, mode, mode.mayWait());
    }

    @Override
    public RowCursor.@Nullable Pick randomKey(int namespace, long count, ReadOptions mode, RandomGenerator random) {
        byte[] end = MetaKey.of(namespace + 1, new byte[0]);
        return randomKeys.draw(namespace, count, mode, random, from -> cursor(Family.META, from, end, mode));
    }

    @Override
    public List<RowCursor.Pick> random(
            Family family, byte[] from, byte[] to, long count, int wanted, ReadOptions mode, RandomGenerator random) {
        requireOpen();
        if (elements == null || ranges == null) {
            return List.of();
        }
        List<RowCursor.Pick> drawn = family == Family.ROWS ? elements.random(from, count, wanted, random) : List.of();
        return drawn.isEmpty()
                ? ranges.random(family, from, to, count, wanted, random, new BehindRanges(family, from, to, mode))
                : drawn;
    }

    private final class BehindRanges implements RangeCursor.Behind {
        private final Family family;
        private final byte[] from;
        private final byte[] to;
        private final ReadOptions mode;

        BehindRanges(Family family, byte[] from, byte[] to, ReadOptions mode) {
            this.family = family;
            this.from = from;
            this.to = to;
            this.mode = mode;
        }

        @Override
        public RowCursor open() {
            return stored(family, from, to, mode, mode.mayWait());
        }

        @Override
        public void reading(byte[] key, byte[] last, boolean missed) {
            ahead.reading(family, key, last, missed);
        }
    }

    /** Over write buffer and RocksDB; unless it is patient it gives up where it would step over many deleted rows. */
    private RowCursor stored(Family family, byte[] from, byte @Nullable [] to, ReadOptions mode, boolean patient) {
        List<RowCursor> waiting = buffer.cursors(family, from, to, mode.mayWait());
        Gaps empty = flushedGaps.get(family);
        RowCursor flushed = empty == null
                ? database.cursor(family, from, to, mode)
                : GapCursor.of(
                        empty,
                        from,
                        to,
                        mode,
                        (first, slow) -> database.cursor(family, first, to, mode, skippedMax(slow)));
        return waiting.isEmpty() ? flushed : new MergedCursor(waiting, flushed, skippedMax(patient));
    }

    private static long skippedMax(boolean patient) {
        return patient ? 0 : RocksDatabase.SKIPPED_MAX;
    }

    @Override
    public void reading(Family family, byte[] key, byte[] last, boolean missed) {
        ahead.reading(family, key, last, missed);
    }

    @Override
    public void refillCaches(ToLongFunction<byte[]> versionOfElements) {
        writing.lock();
        try {
            RowCache ofKeys = metas;
            RowCache ofElements = elements;
            if (ofKeys != null && ofElements != null && refill == null && !database.isClosed()) {
                Thread thread = new Thread(() -> refill(ofKeys, ofElements, versionOfElements), "cache-refill");
                thread.setDaemon(true);
                thread.start();
                refill = thread;
            }
        } finally {
            writing.unlock();
        }
    }

    /** Of each family, if all of its rows are likely to fit. */
    private void refill(RowCache ofKeys, RowCache ofElements, ToLongFunction<byte[]> versionOfElements) {
        try {
            Refill rows = new Refill(
                    (family, from, to) -> stored(family, from, to, ReadOptions.DISK_ONCE, true), buffer, writing);
            if (database.bytes(Family.META) <= ofKeys.capacityBytes() && rows.keys(ofKeys, keys, versionOfElements)) {
                keys.complete();
            }
            if (database.bytes(Family.ROWS) <= ofElements.capacityBytes()) {
                rows.elements(ofElements);
            }
        } catch (RuntimeException | Error e) { // closed; or whoever reads the rows meets the error, too, and says so
            LOG.debug("caches are filled by what is asked for alone", e);
        }
        writing.lock();
        try {
            keys.giveUp();
        } finally {
            writing.unlock();
        }
    }

    @Override
    public byte @Nullable [] persisted(Family family, byte[] key) {
        return database.persisted(family, key);
    }

    // ---- writes

    @Override
    public RowBatch newBatch() {
        return new BatchRows(BATCH_BYTES_MAX);
    }

    @Override
    public void write(RowBatch batch) {
        if (!(batch instanceof BatchRows changes)) {
            throw new IllegalArgumentException("batch of another store");
        }
        writing.lock();
        try {
            requireOpen();
            buffer.add(changes);
            for (CommitListener each : listeners) {
                each.committed(changes);
            }
        } finally {
            writing.unlock();
        }
    }

    @Override
    public RowFiles newFiles() {
        return NewFiles.inHeap(files::add);
    }

    @Override
    public void requireRoom() {
        buffer.requireRoom();
    }

    @Override
    public boolean isBehind() {
        return buffer.isBehind();
    }

    @Override
    public boolean isNearlyBehind() {
        return buffer.isNearlyBehind();
    }

    @Override
    public void drop(List<RowRange> ranges) {
        buffer.drop(ranges);
        for (RowRange range : ranges) {
            RowCache cache = cache(range.family());
            if (cache != null) {
                cache.ended(range);
            }
        }
    }

    private @Nullable RowCache cache(Family family) {
        return switch (family) {
            case META -> metas;
            case ROWS -> elements;
            case SCORES -> nodes;
            case SYSTEM, EXPIRES -> null;
        };
    }

    private void requireOpen() {
        if (database.isClosed()) {
            throw new StorageException("row store is closed");
        }
    }

    @Override
    public long passingBytes() {
        return buffer.excessBytes();
    }

    @Override
    public void flush() {
        buffer.flush();
    }

    @Override
    public boolean isFlushing() {
        return buffer.isFlushing();
    }

    @Override
    public void beforeFlush(Runnable work) {
        beforeFlush = work;
    }

    /**
     * Deletes whole files of the range. They are gone at once, whatever is flushed, so the deletion is made durable first: else
     * a crash would bring back a collection that lacks rows, and the log would be replayed on it.
     */
    @Override
    public void reclaim(Family family, byte[] from, byte[] to, long bytesAtLeast) {
        if (bytesAtLeast >= RECLAIMED_BYTES_LEAST || writer.bytes(family, from, to) >= RECLAIMED_BYTES_LEAST) {
            flush();
            writer.deleteFiles(new RowRange(family, from, to));
        }
    }

    @Override
    public void usableBytes(long bytes) {
        writer.fitMerges(bytes);
    }

    @Override
    public void compact() {
        try {
            flush();
            for (Family family : Family.values()) {
                writer.compact(family);
            }
        } catch (StorageException e) {
            if (!database.isClosed()) { // a close does not wait for this
                throw e;
            }
        }
    }

    @Override
    public void endMerges() {
        writer.endMerges();
    }

    @Override
    public void link(Path directory) {
        buffer.between(() -> {
            buffer.flush();
            writer.linkFlushed(directory);
        });
    }

    @Override
    public void linkPersisted(Path directory) {
        buffer.between(() -> {
            writer.linkFlushed(directory);
            files.linkUnfinished(directory);
        });
    }

    @Override
    public @Nullable StorageException failure() {
        return buffer.failure();
    }

    @Override
    public RowView checkpoint(Path directory) {
        link(directory);
        return RocksCheckpoint.open(directory, options, true);
    }

    @Override
    public boolean durable() {
        return true;
    }

    // ---- figures

    @Override
    public Map<String, Long> stats() {
        Map<String, Long> stats = new LinkedHashMap<>();
        database.stats(stats);
        buffer.stats(stats);
        stats.merge("flush_written_bytes", files.writtenBytes(), Long::sum);
        ahead.stats(stats);
        if (metas != null && elements != null && nodes != null) {
            metas.stats("row_cache", stats);
            elements.stats("element_cache", stats);
            nodes.stats("index_cache", stats);
        }
        if (ranges != null) {
            ranges.stats(stats);
        }
        return stats;
    }

    @Override
    public void close() {
        buffer.close();
        ahead.close();
        memory.close();
        writing.lock();
        try {
            writer.close();
        } finally {
            writing.unlock();
        }
        Thread refilling = refill;
        if (refilling != null) {
            ThreadEnd.await(refilling);
        }
    }
}
