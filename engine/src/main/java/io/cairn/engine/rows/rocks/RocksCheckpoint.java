package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.JoinedCursor;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.ScanPool;
import io.cairn.engine.rows.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompressionType;

/**
 * A read-only RocksDB instance, opened on the hard links of a checkpoint or on a store that is only inspected. It has
 * its own small block cache, so that a full scan does not evict the live store's blocks. A checkpoint that is larger than
 * memory also bypasses the page cache. Closing a checkpoint deletes its links.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RocksCheckpoint implements RowView {
    private final RocksDatabase database;
    private final ScanPool scanPool;
    private final Path directory;
    private final boolean links;

    private RocksCheckpoint(RocksDatabase database, Path directory, boolean links) {
        this.database = database;
        this.scanPool = ScanThreads.poolOf(database);
        this.directory = directory;
        this.links = links;
    }

    /**
     * Opens the files in a directory.
     *
     * @param links whether the files are hard links that were created for this view and are deleted when it is closed
     */
    public static RocksCheckpoint open(Path directory, RocksOptions options, boolean links) {
        if (!links) {
            RocksTuning tuning = new RocksTuning(options, RocksTuning.Purpose.CHECKPOINT);
            // Reads only flushed data: pointing RocksDB elsewhere hides any RocksDB WAL that an earlier release left in
            // the store.
            tuning.databaseOptions().setWalDir(directory.resolve("..").toString());
            return new RocksCheckpoint(RocksDatabase.open(directory, tuning, true), directory, false);
        }
        try {
            return new RocksCheckpoint(
                    RocksDatabase.open(directory, options.openingFilesOnUse(), RocksTuning.Purpose.CHECKPOINT),
                    directory,
                    true);
        } catch (StorageException e) {
            remove(directory);
            throw e;
        }
    }

    /** Reports corruption to the live database that has the same files, yields to its reads, and returns this view. */
    public RocksCheckpoint beside(RocksDatabase live) {
        database.corruption(live.corruption());
        scanPool.yieldTo(live.reads());
        return this;
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
        return database.getComplete(family, key, mode);
    }

    /**
     * Whether a blob file has another header than a new one of {@link Family#ROWS} would. Headers have no checksum, so only
     * a read of its values can tell whether such a file is corrupt or was written with other options.
     */
    public boolean hasUnexpectedBlobHeader() throws IOException {
        CompressionType[] compression = new CompressionType[1];
        database.work(
                "read its options",
                db -> compression[0] =
                        database.tuning().familyOptions(Family.ROWS).blobCompressionType());
        for (String name : database.files()) {
            if (name.endsWith(".blob") && !BlobFile.hasHeader(directory.resolve(name), Family.ROWS, compression[0])) {
                return true;
            }
        }
        return false;
    }

    @Override
    public ScanPool scanPool() {
        return scanPool;
    }

    @Override
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
        RowCursor rows = database.cursor(family, from, to, mode);
        return family == Family.META
                ? new JoinedCursor(rows, () -> database.cursor(Family.VALUES, from, to, mode.once()))
                : rows;
    }

    @Override
    public long estimatedRows(Family family) {
        return database.estimatedRows(family);
    }

    @Override
    public void close() {
        scanPool.close();
        if (database.close() && links) {
            remove(directory);
        }
    }

    /** Deletes a flat directory of links. */
    static void remove(Path directory) {
        try {
            RocksDirectory.delete(directory, "*");
            Files.delete(directory);
        } catch (IOException e) {
            throw new StorageException("cannot delete the checkpoint, delete it manually: " + directory, e);
        }
    }
}
