package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.buffer.SortedRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.EnvOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/**
 * An SST file that is being written for ingestion. Keys must ascend. Closing deletes the file unless it was finished.
 *
 * <p>All methods but {@link #close} must be called within {@link RocksDatabase#work}.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class SstFile implements AutoCloseable {
    private final Path path;
    private final SstFileWriter out;
    private final ByteBuffer key;
    private final ByteBuffer row;
    private boolean isFinished;

    SstFile(RocksTuning tuning, Family family, RocksTuning.Placement placement, Path path)
            throws RocksDBException, IOException {
        this(tuning, family, placement, path, RocksDatabase.BUFFERS.get());
    }

    /** Creates a file for a short-lived thread, whose own buffers would take direct memory until a garbage collection. */
    SstFile(
            RocksTuning tuning,
            Family family,
            RocksTuning.Placement placement,
            Path path,
            RocksDatabase.Buffers buffers)
            throws RocksDBException, IOException {
        this.key = buffers.directKey;
        this.row = buffers.directValue;
        Files.deleteIfExists(path); // RocksDB may hold a hard link to it, so it must not be overwritten
        this.path = path;
        try (EnvOptions environment = new EnvOptions(tuning.databaseOptions());
                Options options = tuning.fileOptions(family, placement)) {
            this.out = new SstFileWriter(environment, options);
        }
        try {
            out.open(path.toString());
        } catch (RocksDBException e) {
            close();
            throw e;
        }
    }

    Path path() {
        return path;
    }

    /** Adds a row, or a deletion for {@link RowChanges#DELETED}. */
    void put(byte[] fullKey, byte[] value) throws RocksDBException {
        if (value == RowChanges.DELETED) {
            out.delete(fullKey);
        } else if (value.length > row.capacity() || fullKey.length > key.capacity()) {
            out.put(fullKey, value);
        } else {
            out.put(key.clear().put(fullKey).flip(), row.clear().put(value).flip());
        }
    }

    /** Adds the row or the deletion at the cursor's position. */
    void put(SortedRun rows) throws RocksDBException {
        int length = rows.valueBytes();
        if (length < 0) {
            out.delete(rows.key());
        } else if (length > row.capacity() || rows.keyBytes() > key.capacity()) {
            out.put(rows.key(), rows.value());
        } else {
            rows.copyTo(key, row);
            out.put(key, row);
        }
    }

    /** The size so far. */
    long bytes() throws RocksDBException {
        return out.fileSize();
    }

    /** Completes and syncs the file, which must not be empty, and returns its size. */
    long finish() throws RocksDBException, IOException {
        out.finish();
        long bytes = Files.size(path);
        isFinished = true;
        return bytes;
    }

    @Override
    public void close() throws IOException {
        out.close();
        if (!isFinished) {
            Files.deleteIfExists(path);
        }
    }
}
