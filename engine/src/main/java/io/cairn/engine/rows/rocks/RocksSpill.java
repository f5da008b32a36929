package io.cairn.engine.rows.rocks;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.SplitRow;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.heap.HeapLimit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompactionStyle;
import org.rocksdb.CompressionType;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link Spill} in a temporary RocksDB instance, in the subdirectory {@code spill-N} of its store. It is never opened
 * again: a start deletes it, and replays the write from the WAL if that has it.
 *
 * <pre>
 *   key   := column family id(1) full key  |  FF number(8)     the latter for parked bytes
 *   value := row  |  A7 row  |  empty                           A7 before a row without other bytes; empty: a deletion
 * </pre>
 *
 * <p><i>Thread-safe.</i>
 */
public final class RocksSpill implements Spill {
    private static final Logger LOG = LoggerFactory.getLogger(RocksSpill.class);
    private static final String PREFIX = "spill-";
    private static final String WRITE = "write the temporary files of a large write";
    private static final AtomicLong NUMBERS = new AtomicLong();
    private static final int PARKED = 0xFF;

    private static final int FILTER_BITS = 10;
    private static final int OPEN_FILES = 32;

    /** The size of the block cache, and of each of the two memtables. */
    private static final long BUFFER_BYTES = HeapLimit.SPILL_BUFFER.bytes();

    private final RocksDatabase store;
    private final RocksWriter writer;
    private final long reservedBytes;
    private final Path directory;
    private final LRUCache cache = new LRUCache(BUFFER_BYTES, 0);
    private final BloomFilter filter = new BloomFilter(FILTER_BITS);
    private final WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
    private final Options options = options();
    private final MemoryPool.Lease memory;
    private final RocksDB db;
    private final AtomicInteger users = new AtomicInteger(1);
    private final Set<SpillCursor> cursors = ConcurrentHashMap.newKeySet();

    // These do not change once other threads can read them.
    private final Map<Family, RowRange> changes = new EnumMap<>(Family.class);
    private final Map<Family, RowRange> puts = new EnumMap<>(Family.class);
    private final Map<Family, Path> files = new EnumMap<>(Family.class);
    private long writtenBytes;

    /** Creates an empty spill for the store in a directory. */
    public RocksSpill(RocksDatabase store, RocksWriter writer, Path storeDirectory, long reservedBytes) {
        this.writer = writer;
        this.reservedBytes = reservedBytes;
        this.store = store;
        this.directory = storeDirectory.resolve(PREFIX + NUMBERS.incrementAndGet());
        this.memory = store.tuning().options().pool().lease(3 * BUFFER_BYTES);
        try {
            this.db = RocksDB.open(options, directory.toString());
        } catch (RocksDBException e) {
            release(memory, directory);
            throw RocksFailures.of(WRITE, e);
        }
    }

    /** Writes never wait for a compaction, because those of the store may occupy all threads. */
    private Options options() {
        return new Options()
                .setCreateIfMissing(true)
                .setInfoLogLevel(InfoLogLevel.HEADER_LEVEL)
                .setMaxOpenFiles(OPEN_FILES)
                .setTableCacheNumshardbits(0)
                .setAllowFAllocate(false)
                .setAvoidFlushDuringShutdown(true)
                .setWriteBufferSize(BUFFER_BYTES)
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setCompactionStyle(CompactionStyle.UNIVERSAL)
                .setLevel0FileNumCompactionTrigger(OPEN_FILES / 2)
                .setLevel0SlowdownWritesTrigger(Short.MAX_VALUE)
                .setLevel0StopWritesTrigger(Short.MAX_VALUE)
                .setTableFormatConfig(new BlockBasedTableConfig()
                        .setBlockCache(cache)
                        .setFilterPolicy(filter)
                        .setCacheIndexAndFilterBlocks(true)
                        .setIndexType(IndexType.kTwoLevelIndexSearch)
                        .setPartitionFilters(true));
    }

    /** Deletes the spills that a crash has left in the directory of a store. */
    static void deleteAll(Path storeDirectory) throws IOException {
        try (DirectoryStream<Path> spills = Files.newDirectoryStream(storeDirectory, PREFIX + "*")) {
            for (Path spill : spills) {
                LocalFiles.deleteRecursively(spill);
            }
        }
    }

    // ---- writes

    @Override
    public void take(RowBatch batch) {
        BatchRows rows = (BatchRows) batch;
        try (WriteBatch part = new WriteBatch()) {
            for (Family family : Family.values()) {
                RowChanges ofFamily = rows.of(family);
                for (int i = 0; family != Family.SYSTEM && i < ofFamily.size(); i++) {
                    add(part, family, family.fullKey(ofFamily.namespace(i), ofFamily.key(i)), ofFamily.row(i));
                }
            }
            writtenBytes += part.getDataSize();
            writer.requireSpace(WRITE, reservedBytes + writtenBytes); // a compaction or the SST files copy all rows
            db.write(unlogged, part);
        } catch (RocksDBException e) {
            throw RocksFailures.of(WRITE, e);
        }
        rows.keepOnlySystem();
    }

    private void add(WriteBatch part, Family family, byte[] key, byte[] row) throws RocksDBException {
        changes.put(family, RowRange.including(changes.get(family), family, key));
        byte[] value = row;
        if (row != RowChanges.DELETED) {
            puts.put(family, RowRange.including(puts.get(family), family, key));
            value = SpillCursor.value(family == Family.META && SplitRow.isLong(row) ? SplitRow.head(row) : row);
        }
        part.put(SpillCursor.prefixed(family.id(), key), value);
    }

    @Override
    public void park(long number, byte[] bytes) {
        try {
            writtenBytes += bytes.length;
            db.put(unlogged, parkedKey(number), bytes);
        } catch (RocksDBException e) {
            throw RocksFailures.of(WRITE, e);
        }
    }

    @Override
    public void finish() {
        for (RowRange range : changes.values()) {
            requireReadable(range);
            Family family = range.family();
            Path file = directory.resolve(family.columnFamily() + ".sst");
            store.work(WRITE, _ -> {
                try (SstFile out = new SstFile(store.tuning(), family, RocksTuning.Placement.ABOVE_OTHER_FILES, file);
                        RowCursor rows = cursor(family)) {
                    for (rows.seekToFirst(); rows.valid(); rows.next()) {
                        out.put(rows.key(), rows.value());
                    }
                    out.finish();
                }
            });
            files.put(family, file);
        }
    }

    /** An ingestion reads the blocks at the start of its range. A corrupt one must fail the write before it is logged. */
    private void requireReadable(RowRange range) {
        try (RowCursor stored = store.cursor(range.family(), range.from(), range.to(), ReadMode.DISK_ONCE, 0)) {
            stored.seekToFirst();
        }
        if (!store.corruption().files().isEmpty()) {
            throw new CorruptStoreException(
                    "a large write needs a row store without corrupt files" + CorruptStoreException.ADVICE);
        }
    }

    // ---- reads

    @Override
    public byte @Nullable [] find(Family family, byte[] key) {
        RowRange changed = changes.get(family);
        byte[] value = changed != null && changed.contains(key) ? get(SpillCursor.prefixed(family.id(), key)) : null;
        return value == null ? null : SpillCursor.row(value);
    }

    @Override
    public byte[] parked(long number) {
        return Objects.requireNonNull(get(parkedKey(number)));
    }

    private byte @Nullable [] get(byte[] key) {
        try {
            return db.get(key);
        } catch (RocksDBException e) {
            throw SpillCursor.readFailure(e);
        }
    }

    @Override
    public boolean mayHave(Family family, byte[] from, byte @Nullable [] to) {
        RowRange changed = changes.get(family);
        return changed != null
                && Arrays.compareUnsigned(from, changed.to()) < 0
                && (to == null || Arrays.compareUnsigned(changed.from(), to) < 0);
    }

    @Override
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, Predicate<byte[]> isDeleted) {
        SpillCursor cursor = new SpillCursor(db, family, from, to, isDeleted, cursors::remove);
        cursors.add(cursor);
        return cursor;
    }

    @Override
    public @Nullable RowRange puts(Family family) {
        return puts.get(family);
    }

    @Override
    public Map<Family, Path> files() {
        return files;
    }

    private static byte[] parkedKey(long number) {
        return ByteBuffer.allocate(1 + Long.BYTES)
                .put((byte) PARKED)
                .putLong(number)
                .array();
    }

    // ---- life cycle

    @Override
    public boolean retain() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    @Override
    public void close() {
        if (users.decrementAndGet() == 0) {
            cursors.forEach(SpillCursor::close); // those that a failure has left open
            db.close();
            release(memory, directory);
        }
    }

    private void release(MemoryPool.Lease lease, Path files) {
        try (lease;
                cache;
                filter;
                options;
                unlogged) {
            LocalFiles.deleteRecursively(files);
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("cannot delete the temporary files of a large write; the next start will directory={}", files, e);
        }
    }
}
