package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.FlushOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Writes to an open RocksDB instance, and flushes its memtables and deletes its files.
 *
 * <p>After a flush fails on a full disk, RocksDB rejects writes for several seconds, so no flush is started that would
 * not fit.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RocksWriter implements AutoCloseable {
    private final RocksDatabase database;
    private final Path directory;
    private final WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
    private final FlushOptions flushing =
            new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true);
    private volatile @Nullable FileStore fileSystem; // cached, because finding it reads the entire mount table

    /** Creates a writer that owns the database and closes it in {@link #close}. */
    public RocksWriter(RocksDatabase database, Path directory) {
        this.database = database;
        this.directory = directory;
    }

    // ---- memtables

    /** Writes a batch atomically. RocksDB's WAL is disabled, so only a {@link #flush} makes it durable. */
    void write(WriteBatch batch) {
        // Checked first, because every retry would add the rows to RocksDB's memtable again.
        requireSpace("write rows", batch.getDataSize());
        database.work("write", db -> db.write(unlogged, batch));
    }

    /** Deletes a range. Like a write, this is durable only after a flush. */
    public void delete(RowRange range) {
        database.work(
                "write", db -> db.deleteRange(database.handle(range.family()), unlogged, range.from(), range.to()));
    }

    /** Makes all previous writes durable. */
    public void flush() {
        requireSpace("flush", 0);
        database.work("flush", db -> db.flush(flushing, database.handles()));
    }

    // ---- files

    /** Throws unless the disk has space for {@code more} bytes in addition to the content of RocksDB's memtables. */
    void requireSpace(String what, long more) {
        database.work("read its statistics", db -> {
            long needed = more + db.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables");
            long usable = usableBytes();
            if (usable < needed) {
                throw new StoreFullException("row store has not enough disk space to " + what + ": " + (usable >> 20)
                        + " MB are free, " + (needed >> 20) + " MB needed");
            }
        });
    }

    /** The free space of the file system. */
    public long usableBytes() {
        try {
            FileStore found = fileSystem;
            if (found == null) {
                found = Files.getFileStore(directory);
                fileSystem = found;
            }
            return found.getUsableSpace();
        } catch (IOException e) {
            throw new StorageException("cannot read the free space of " + directory, e);
        }
    }

    /** Counts the rows of a column family by reading all of them. It fails if the database is about to be closed. */
    public long countRows(Family family) {
        long[] count = {0};
        database.work("count rows", db -> {
            try (ReadOptions once = new ReadOptions().setFillCache(false).setTotalOrderSeek(true);
                    RocksIterator rows = db.newIterator(database.handle(family), once)) {
                for (rows.seekToFirst(); rows.isValid(); rows.next()) {
                    if (database.isClosed()) {
                        throw new InterruptedIOException("the store is being closed");
                    }
                    count[0]++;
                }
                rows.status();
            }
        });
        return count[0];
    }

    /** The approximate size of a range in SST files, excluding blob files. */
    public long bytes(RowRange range) {
        return KeyRanges.bytes(database, range.family(), range.from(), range.to());
    }

    /**
     * Deletes the files that lie entirely within a dropped range; the caller then compacts the range. The deleted files
     * may contain the range tombstone while an overlapping file still holds some of the rows, so a new tombstone is
     * first flushed to level 0, whose files are never deleted. A background compaction can move it down in the meantime,
     * so it is written once more afterwards.
     *
     * <p>If the column family has blob files, all files are left to that compaction. RocksDB counts a blob as garbage
     * only when a compaction drops the reference to it.
     */
    public void deleteFiles(RowRange range) {
        delete(range);
        flush();
        database.work("delete files", db -> {
            if (database.property(range.family(), "rocksdb.live-blob-file-size") == 0) {
                db.deleteFilesInRanges(database.handle(range.family()), List.of(range.from(), range.to()), false);
            }
        });
        delete(range);
        flush();
    }

    @Override
    public void close() {
        if (database.close()) {
            unlogged.close();
            flushing.close();
        }
    }
}
