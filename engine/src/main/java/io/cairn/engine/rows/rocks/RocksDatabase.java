package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.KeyMayExist;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.TickerType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open RocksDB and its column families: reads, cursors, figures, and a close that no thread can be surprised by. What changes it
 * is {@link RocksWriter}'s.
 *
 * <p>Threads enter native code through the gate, so nothing native is freed under a reader. Cursors register
 * themselves and are closed with the database.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RocksDatabase {
    private static final Logger LOG = LoggerFactory.getLogger(RocksDatabase.class);
    private static final int KEY_BUFFER_BYTES = 1 << 10;
    private static final int VALUE_BUFFER_BYTES = 16 << 10;

    /** Rows of SYSTEM from this key on are the store's own: no cursor without an end comes to them. */
    private static final byte[] OWN_ROWS = {-1};

    /** Deleted rows that a movement steps over where it must not take long: they take a tenth of a millisecond or two. */
    public static final long SKIPPED_MAX = 2048;

    /** Buffers of one thread for crossing into native code and back. */
    static final class Buffers {
        final byte[] value = new byte[VALUE_BUFFER_BYTES];
        final ByteBuffer directKey = ByteBuffer.allocateDirect(KEY_BUFFER_BYTES);
        final ByteBuffer directValue = ByteBuffer.allocateDirect(VALUE_BUFFER_BYTES);
    }

    static final ThreadLocal<Buffers> BUFFERS = ThreadLocal.withInitial(Buffers::new);

    final Gate gate;
    private final RocksDB db;
    private final RocksTuning tuning;
    private final ColumnFamilyHandle[] handles;
    private final org.rocksdb.ReadOptions diskReads = new org.rocksdb.ReadOptions();
    private final org.rocksdb.ReadOptions memoryReads =
            new org.rocksdb.ReadOptions().setReadTier(ReadTier.BLOCK_CACHE_TIER);
    private final org.rocksdb.ReadOptions persistedReads =
            new org.rocksdb.ReadOptions().setReadTier(ReadTier.PERSISTED_TIER);
    private final Set<RocksCursor> cursors = ConcurrentHashMap.newKeySet();
    private final MemoryOdds[] memoryOdds =
            Stream.generate(MemoryOdds::new).limit(Family.values().length).toArray(MemoryOdds[]::new);

    private RocksDatabase(String what, RocksDB db, RocksTuning tuning, List<ColumnFamilyHandle> handles) {
        this.gate = new Gate(what);
        this.db = db;
        this.tuning = tuning;
        this.handles = handles.toArray(ColumnFamilyHandle[]::new);
    }

    /** Opens the database in a directory for use. */
    static RocksDatabase open(Path directory, RocksOptions options) {
        if (options.directReads() == DirectReads.AUTO && DirectReads.isLarger(directory, MemoryBudget.machineBytes())) {
            try {
                return open(directory, options.withDirectReads(DirectReads.YES));
            } catch (StorageException e) {
                LOG.info("opened with reads through the page cache, since without it: {}", e.getMessage());
            }
        }
        return open(directory, new RocksTuning(options, RocksTuning.Purpose.LIVE), false);
    }

    /** Opens (for a checkpoint: read-only) the database in a directory; the tuning is closed with it, or if it fails. */
    public static RocksDatabase open(Path directory, RocksTuning tuning, boolean readOnly) {
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        RocksDB db;
        try {
            db = readOnly
                    ? RocksDB.openReadOnly(tuning.databaseOptions(), directory.toString(), tuning.families(), handles)
                    : RocksDB.open(tuning.databaseOptions(), directory.toString(), tuning.families(), handles);
        } catch (RocksDBException e) {
            tuning.close();
            throw RocksFailures.of("open " + directory, e);
        }
        RocksDatabase database = new RocksDatabase(readOnly ? "checkpoint" : "row store", db, tuning, handles);
        try {
            requireIds(directory, handles);
            requireBlobs(directory, db);
        } catch (StorageException e) {
            database.close();
            throw e;
        }
        return database;
    }

    private static void requireIds(Path directory, List<ColumnFamilyHandle> handles) {
        for (Family family : Family.values()) {
            int id = handles.get(family.ordinal()).getID();
            if (id != family.id()) {
                throw new CorruptStoreException("column family " + family.columnFamily() + " of " + directory
                        + " has id " + id + " where " + family.id()
                        + " is expected: the directory was not made by this program, use another one");
            }
        }
    }

    /** Of files of long values RocksDB only finds out when it reads them. */
    private static void requireBlobs(Path directory, RocksDB db) {
        try {
            for (String file : db.getLiveFiles(false).files) {
                String name = file.substring(file.lastIndexOf('/') + 1);
                if (name.endsWith(".blob") && !Files.exists(directory.resolve(name))) {
                    throw new CorruptStoreException(
                            "row store " + directory + " has lost " + name + CorruptStoreException.ADVICE);
                }
            }
        } catch (RocksDBException e) {
            throw RocksFailures.of("list the files of " + directory, e);
        }
    }

    public RocksDB db() {
        return db;
    }

    public RocksTuning tuning() {
        return tuning;
    }

    public ColumnFamilyHandle handle(Family family) {
        return handles[family.ordinal()];
    }

    public List<ColumnFamilyHandle> handles() {
        return Arrays.asList(handles);
    }

    public boolean isClosed() {
        return gate.isClosed();
    }

    /** Something that is done in native code. */
    @FunctionalInterface
    interface Work {
        void on(RocksDB db) throws RocksDBException, IOException;
    }

    /** Does some work, while which the database is not closed. */
    void work(String what, Work work) {
        int stripe = gate.enter();
        try {
            work.on(db);
        } catch (RocksDBException e) {
            throw RocksFailures.of(what, e);
        } catch (IOException e) {
            throw RocksFailures.of(what, e);
        } finally {
            gate.leave(stripe);
        }
    }

    // ---- reads

    public byte @Nullable [] get(Family family, byte[] key, ReadOptions mode) {
        int stripe = gate.enter();
        try {
            return mode.mayWait() ? read(family, key, diskReads) : readMemory(family, key);
        } catch (RocksDBException e) {
            throw RocksFailures.ofRead(e);
        } finally {
            gate.leave(stripe);
        }
    }

    /** What would survive a power cut. */
    public byte @Nullable [] persisted(Family family, byte[] key) {
        int stripe = gate.enter();
        try {
            return read(family, key, persistedReads);
        } catch (RocksDBException e) {
            throw RocksFailures.ofRead(e);
        } finally {
            gate.leave(stripe);
        }
    }

    private byte @Nullable [] read(Family family, byte[] key, org.rocksdb.ReadOptions how) throws RocksDBException {
        byte[] buffer = BUFFERS.get().value;
        ColumnFamilyHandle handle = handles[family.ordinal()];
        int length = db.get(handle, how, key, buffer);
        if (length == RocksDB.NOT_FOUND) {
            return null;
        }
        if (length <= buffer.length) {
            return Arrays.copyOf(buffer, length);
        }
        LargeRows.reading(length);
        return db.get(handle, how, key);
    }

    private byte @Nullable [] readMemory(Family family, byte[] key) throws RocksDBException {
        MemoryOdds odds = memoryOdds[family.ordinal()];
        if (!odds.areGood()) {
            throw WouldBlockException.INSTANCE;
        }
        boolean knew = false;
        try {
            byte[] row = askMemory(family, key);
            knew = true;
            return row;
        } finally {
            odds.learn(knew);
        }
    }

    /**
     * Asks {@code keyMayExist}, which says that memory cannot tell without making an exception. Where not even the index
     * of a file is in memory it claims to have found an empty value, so those are looked at once more.
     */
    private byte @Nullable [] askMemory(Family family, byte[] key) throws RocksDBException {
        Buffers buffers = BUFFERS.get();
        ColumnFamilyHandle handle = handles[family.ordinal()];
        if (key.length == 0 || key.length > KEY_BUFFER_BYTES) {
            return db.get(handle, memoryReads, key);
        }
        ByteBuffer directKey = buffers.directKey.clear().put(key).flip();
        ByteBuffer directValue = buffers.directValue.clear();
        KeyMayExist found = db.keyMayExist(handle, memoryReads, directKey, directValue);
        switch (found.exists) {
            case kNotExist -> {
                return null;
            }
            case kExistsWithValue -> {
                int length = found.valueLength;
                if (length == 0 && family == Family.META) {
                    // No key's row is empty.
                    throw WouldBlockException.INSTANCE;
                }
                if (length == 0 || length > VALUE_BUFFER_BYTES) {
                    return db.get(handle, memoryReads, key);
                }
                byte[] value = new byte[length];
                directValue.get(0, value);
                return value;
            }
            default -> throw WouldBlockException.INSTANCE;
        }
    }

    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadOptions mode) {
        // A thread that may not wait for the disk may not step over any number of deleted rows either.
        return cursor(family, from, to, mode, mode.mayWait() ? 0 : SKIPPED_MAX);
    }

    /** A cursor that gives up as {@link RocksCursor} says. */
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadOptions mode, long skippedMax) {
        int stripe = gate.enter();
        try {
            byte[] end = to == null && family == Family.SYSTEM ? OWN_ROWS : to;
            RocksCursor cursor = new RocksCursor(this, handles[family.ordinal()], from, end, mode, skippedMax);
            cursors.add(cursor);
            return cursor;
        } finally {
            gate.leave(stripe);
        }
    }

    /** Reads rows from one to another, either way, into the cache of blocks, until they are so many bytes. */
    public ReadAhead.Reach warm(Family family, byte[] from, byte[] last, long bytes) {
        boolean backward = Arrays.compareUnsigned(from, last) > 0;
        byte[] low = backward ? last : from;
        byte[] high = Arrays.copyOf(backward ? from : last, (backward ? from : last).length + 1); // the next key
        byte[] middle = from;
        boolean half = false;
        long seen = 0;
        try (RocksCursor cursor = (RocksCursor) cursor(family, low, high, ReadOptions.DISK)) {
            if (backward) {
                cursor.seekToLast();
            } else {
                cursor.seekToFirst();
            }
            while (cursor.valid()) {
                seen += cursor.rowBytes();
                if (seen >= bytes) {
                    return new ReadAhead.Reach(middle, cursor.key());
                }
                if (!half && seen >= bytes / 2) {
                    half = true;
                    middle = cursor.key();
                }
                if (backward) {
                    cursor.prev();
                } else {
                    cursor.next();
                }
            }
        }
        return new ReadAhead.Reach(middle, null);
    }

    // ---- figures

    /** Whether there may be rows of a family. */
    public boolean hasRows(Family family) {
        return figure(family, "rocksdb.total-sst-files-size") > 0;
    }

    /** Files of a family in level 0. */
    public int unmergedFiles(Family family) {
        return (int) figure(family, "rocksdb.num-files-at-level0");
    }

    /** One of RocksDB's properties. */
    long figure(Family family, String name) {
        long[] figure = new long[1];
        work("read its figures", open -> figure[0] = Long.parseLong(open.getProperty(handle(family), name)));
        return figure[0];
    }

    /** Bytes of a family's rows in files, as they are compressed there; about. */
    public long bytes(Family family) {
        return figure(family, "rocksdb.estimate-live-data-size") + figure(family, "rocksdb.live-blob-file-size");
    }

    /** Adds figures by their names in INFO. */
    public void stats(Map<String, Long> stats) {
        work("read its figures", open -> {
            stats.put("memtable_bytes", open.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables"));
            stats.put("sst_bytes", open.getAggregatedLongProperty("rocksdb.total-sst-files-size"));
            stats.put("live_data_bytes", open.getAggregatedLongProperty("rocksdb.estimate-live-data-size"));
            stats.put(
                    "pending_compaction_bytes",
                    open.getAggregatedLongProperty("rocksdb.estimate-pending-compaction-bytes"));
            stats.put("estimated_rows", open.getAggregatedLongProperty("rocksdb.estimate-num-keys"));
            stats.put("table_reader_bytes", open.getAggregatedLongProperty("rocksdb.estimate-table-readers-mem"));
            stats.put("running_flushes", open.getLongProperty("rocksdb.num-running-flushes"));
            stats.put("running_compactions", open.getLongProperty("rocksdb.num-running-compactions"));
            stats.put("write_stopped", open.getLongProperty("rocksdb.is-write-stopped"));
            stats.put("delayed_write_bytes_per_second", open.getLongProperty("rocksdb.actual-delayed-write-rate"));
            stats.put("background_errors", open.getLongProperty("rocksdb.background-errors"));
            stats.put("block_cache_bytes", tuning.cache().getUsage());
            stats.put("block_cache_capacity_bytes", tuning.options().blockCacheBytes());
            ticker(stats, "block_cache_hits", TickerType.BLOCK_CACHE_HIT);
            ticker(stats, "block_cache_misses", TickerType.BLOCK_CACHE_MISS);
            ticker(stats, "memtable_hits", TickerType.MEMTABLE_HIT);
            ticker(stats, "filter_useful", TickerType.BLOOM_FILTER_USEFUL);
            ticker(stats, "rows_skipped", TickerType.NUMBER_ITER_SKIP);
            ticker(stats, "stall_micros", TickerType.STALL_MICROS);
            ticker(stats, "flush_written_bytes", TickerType.FLUSH_WRITE_BYTES);
            ticker(stats, "compaction_read_bytes", TickerType.COMPACT_READ_BYTES);
            ticker(stats, "compaction_written_bytes", TickerType.COMPACT_WRITE_BYTES);
        });
    }

    private void ticker(Map<String, Long> stats, String name, TickerType ticker) {
        stats.put(name, tuning.statistics().getTickerCount(ticker));
    }

    // ---- the end

    void forget(RocksCursor cursor) {
        cursors.remove(cursor);
    }

    /** Waits until no thread is inside, then frees everything, open cursors too; false if another call did. */
    public boolean close() {
        if (!gate.close()) {
            return false;
        }
        for (RocksCursor cursor : cursors) {
            cursor.free();
        }
        cursors.clear();
        for (ColumnFamilyHandle handle : handles) {
            handle.close();
        }
        diskReads.close();
        memoryReads.close();
        persistedReads.close();
        try {
            db.closeE();
        } catch (RocksDBException e) {
            throw RocksFailures.of("close", e);
        } finally {
            tuning.close();
        }
        return true;
    }
}
