package io.cairn.engine.rows.rocks;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;
import org.rocksdb.TableProperties;

/**
 * Reads single rows of one SST file, including those that newer files hide. It uses no block cache.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class SstRows implements AutoCloseable {
    /** Rows are compared by their length and by this many bytes. */
    static final int PREFIX_BYTES = RocksDatabase.VALUE_BUFFER_BYTES;

    private static final int MAX_SKIPPED_TOMBSTONES = 16;
    private static final int MAX_TOMBSTONES_PER_BLOCK = 2048;

    /** A row with the beginning of its value. The value of a row in a blob file is the reference to that file. */
    record Row(byte[] key, int valueBytes, byte[] prefix) {
        /** About the size in a block before compression. */
        long rawBytes() {
            return (long) key.length + Long.BYTES + valueBytes;
        }
    }

    private final Options options =
            new Options().setTableFormatConfig(new BlockBasedTableConfig().setNoBlockCache(true));
    private final ReadOptions reads = new ReadOptions().setMaxSkippableInternalKeys(MAX_SKIPPED_TOMBSTONES);
    private final SstFileReader reader = new SstFileReader(options);

    SstRows(Path file) throws RocksDBException {
        try {
            reader.open(file.toString());
        } catch (RocksDBException e) {
            close();
            throw e;
        }
    }

    TableProperties properties() throws RocksDBException {
        return reader.getTableProperties();
    }

    /**
     * Returns the row that lies some bytes before the end of the last row at or before a key. The search ends early at the
     * start of the file or at a run of tombstones, and returns null if it has not found any row by then.
     */
    @Nullable
    Row floor(byte[] key, int bytesBack) throws RocksDBException {
        Row found = null;
        try (SstFileReaderIterator rows = reader.newIterator(reads)) {
            long left = bytesBack;
            for (rows.seekForPrev(key); rows.isValid(); rows.prev()) {
                found = row(rows);
                left -= found.rawBytes();
                if (left < 0) {
                    break;
                }
            }
            rows.status();
            return found;
        } catch (RocksDBException e) {
            if (RocksFailures.isIncomplete(e)) {
                return found;
            }
            throw e;
        }
    }

    /** Returns the rows between two inclusive bounds, up to the first run of more tombstones than a block can hold. */
    List<Row> between(byte[] first, byte[] last) throws RocksDBException {
        List<Row> found = new ArrayList<>();
        try (ReadOptions ofBlock = new ReadOptions().setMaxSkippableInternalKeys(MAX_TOMBSTONES_PER_BLOCK);
                SstFileReaderIterator rows = reader.newIterator(ofBlock)) {
            for (rows.seek(first); rows.isValid() && Arrays.compareUnsigned(rows.key(), last) <= 0; rows.next()) {
                found.add(row(rows));
            }
            rows.status();
        } catch (RocksDBException e) {
            if (!RocksFailures.isIncomplete(e)) {
                throw e;
            }
        }
        return found;
    }

    private static Row row(SstFileReaderIterator rows) {
        ByteBuffer value = RocksDatabase.BUFFERS.get().directValue.clear();
        int length = rows.value(value);
        Row row = new Row(rows.key(), length, new byte[Math.min(length, PREFIX_BYTES)]);
        value.get(0, row.prefix);
        return row;
    }

    /** Returns the row of a key, or null if the file has none. */
    @Nullable
    Row get(byte[] key) throws RocksDBException {
        Row row = floor(key, 0);
        return row != null && Arrays.equals(row.key, key) ? row : null;
    }

    @Override
    public void close() {
        reader.close();
        reads.close();
        options.close();
    }
}
