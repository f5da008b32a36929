package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.Range;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Writes to an open RocksDB, and has it flush, merge, delete and link its files.
 *
 * <p>RocksDB takes nothing more for some seconds after a flush that found the disk full, so none is begun that would.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RocksWriter implements AutoCloseable {
    private static final long MERGED_BYTES_LEAST = 16 << 20;
    private static final long OPTIONS_BYTES = 1 << 20;

    private final RocksDatabase database;
    private final Path directory;
    private final WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
    private final FlushOptions flushing =
            new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true);
    private final List<CompactRangeOptions> merges = new ArrayList<>(); // under way; guarded by itself
    private volatile boolean mergesEnd;
    private final long[] mergedBytesMax = new long[Family.values().length]; // as configured; guarded by this
    private long mergedBytes = Long.MAX_VALUE; // guarded by this
    private volatile @Nullable FileStore fileSystem; // to find it means reading all that is mounted

    /** Writes to a database, and closes it at the end. */
    public RocksWriter(RocksDatabase database, Path directory) {
        this.database = database;
        this.directory = directory;
    }

    // ---- memtables

    /** Writes a batch as one. Only a {@link #flush} makes it last: RocksDB keeps no log. */
    void write(WriteBatch batch) {
        requireSpace("write rows", batch.getDataSize()); // else each attempt would leave them in memory once more
        database.work("write", db -> db.write(unlogged, batch));
    }

    /** Deletes the rows of a range, in the same way. */
    public void delete(RowRange range) {
        database.work(
                "write", db -> db.deleteRange(database.handle(range.family()), unlogged, range.from(), range.to()));
    }

    /** Makes all that was written durable. */
    public void flush() {
        requireSpace("flush", 0);
        database.work("flush", db -> db.flush(flushing, database.handles()));
    }

    // ---- files

    /**
     * Makes a database of its own in a new directory, of what this one has flushed. Nothing is written to this one for it, so it works where
     * RocksDB has stopped writing. If it fails nothing is left of it. (Rejected: RocksDB's own checkpoint, which waits while merges are behind.)
     */
    public void linkFlushed(Path to) {
        database.work("link its files", db -> {
            db.disableFileDeletions();
            try {
                RocksDB.LiveFiles live = db.getLiveFiles(false);
                Files.createDirectories(to);
                for (String file : live.files) {
                    link(file.substring(file.lastIndexOf('/') + 1), live.manifestFileSize, to);
                }
                sync(to);
            } catch (IOException e) {
                RocksCheckpoint.remove(to);
                throw RocksFailures.of("link its files", e);
            } finally {
                db.enableFileDeletions();
            }
        });
    }

    private void link(String name, long manifestBytes, Path to) throws IOException {
        Path file = directory.resolve(name);
        if (name.endsWith(".sst") || name.endsWith(".blob")) {
            Files.createLink(to.resolve(name), file); // never written again
        } else if (name.startsWith("MANIFEST-")) {
            copy(file, to.resolve(name), manifestBytes);
            Files.writeString(to.resolve("CURRENT"), name + "\n");
            sync(to.resolve("CURRENT"));
        } else if (!name.equals("CURRENT")) {
            copy(file, to.resolve(name), Files.size(file));
        }
    }

    static void sync(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    private static void copy(Path from, Path to, long bytes) throws IOException {
        try (FileChannel in = FileChannel.open(from, StandardOpenOption.READ);
                FileChannel out = FileChannel.open(to, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            for (long at = 0; at < bytes; ) {
                at += in.transferTo(at, bytes - at, out);
            }
            out.force(true);
        }
    }

    /** Refuses what the disk has no room for beside what is in memtables. */
    void requireSpace(String what, long more) {
        database.work("read its figures", db -> {
            long needed = more + db.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables");
            long usable = usableBytes();
            if (usable < needed) {
                throw new StoreFullException("row store has no room to " + what + ": " + (usable >> 20)
                        + " MB are free, " + (needed >> 20) + " MB needed");
            }
        });
    }

    private long usableBytes() {
        try {
            FileStore found = fileSystem;
            if (found == null) {
                found = Files.getFileStore(directory);
                fileSystem = found;
            }
            return found.getUsableSpace();
        } catch (IOException e) {
            throw new StorageException("free space of " + directory + " could not be read", e);
        }
    }

    /** About the bytes of a range in files, without the values that stand in files of their own. */
    public long bytes(Family family, byte[] from, byte[] to) {
        long[] bytes = new long[1];
        database.work("read its figures", db -> {
            try (Slice first = new Slice(from);
                    Slice end = new Slice(to)) {
                List<Range> range = List.of(new Range(first, end));
                bytes[0] =
                        db.getApproximateSizes(database.handle(family), range, SizeApproximationFlag.INCLUDE_FILES)[0];
            }
        });
        return bytes[0];
    }

    /**
     * Deletes the files that have rows of a deleted range alone, and merges those that have others too. What deleted the rows may be in these files,
     * while a file that goes on beyond the range keeps some of the rows: so the range is deleted once more, above all files and durably.
     */
    public void deleteFiles(RowRange range) {
        delete(range);
        flush();
        database.work("delete files", db -> {
            db.deleteFilesInRanges(database.handle(range.family()), List.of(range.from(), range.to()), false);
            merge(db, range.family(), range.from(), range.to());
        });
    }

    /** Merges all files of a family, so that nothing is left of deleted rows. */
    public void compact(Family family) {
        database.work("merge files", db -> merge(db, family, null, null));
    }

    /** Merges files; ends early after {@link #endMerges}. */
    private void merge(RocksDB db, Family family, byte @Nullable [] from, byte @Nullable [] to)
            throws RocksDBException {
        try (CompactRangeOptions merging = new CompactRangeOptions().setExclusiveManualCompaction(false)) {
            synchronized (merges) {
                merging.setCanceled(mergesEnd);
                merges.add(merging);
            }
            try {
                db.compactRange(database.handle(family), from, to, merging);
            } catch (RocksDBException e) {
                if (!mergesEnd) {
                    throw e;
                }
            } finally {
                synchronized (merges) {
                    merges.remove(merging);
                }
            }
        }
    }

    /** Has merges that were asked for end early, and others not begin: the database is about to be closed. */
    public void endMerges() {
        synchronized (merges) {
            mergesEnd = true;
            merges.forEach(merging -> merging.setCanceled(true));
        }
    }

    /**
     * Has RocksDB merge no more at a time than fits on the disk: files are replaced when the merged ones are whole, and a few
     * deletions all over the keys would else have it write everything at once.
     */
    public synchronized void fitMerges(long usableBytes) {
        if (usableBytes < OPTIONS_BYTES) {
            return; // RocksDB writes its options to a file, and nothing is merged now anyway
        }
        long fitting = Math.max(MERGED_BYTES_LEAST, Long.highestOneBit(usableBytes / 4));
        if (fitting == mergedBytes || fitting > mergedBytes && fitting <= 2 * mergedBytes) {
            return; // not at each change, since RocksDB writes its options to a file
        }
        database.work("change how much it merges", db -> {
            for (Family family : Family.values()) {
                ColumnFamilyHandle handle = database.handle(family);
                int at = family.ordinal();
                if (mergedBytes == Long.MAX_VALUE) {
                    mergedBytesMax[at] = db.getOptions(handle).maxCompactionBytes();
                }
                long bytes = Math.min(fitting, mergedBytesMax[at]);
                if (bytes != Math.min(mergedBytes, mergedBytesMax[at])) {
                    db.setOptions(
                            handle,
                            MutableColumnFamilyOptions.builder()
                                    .setMaxCompactionBytes(bytes)
                                    .build());
                }
            }
            mergedBytes = fitting;
        });
    }

    @Override
    public void close() {
        endMerges();
        if (database.close()) {
            unlogged.close();
            flushing.close();
        }
    }
}
