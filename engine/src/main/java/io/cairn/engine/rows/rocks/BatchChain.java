package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Tells whether a store has all logged batches up to its newest one. RocksDB reads the files of its log that it finds, and
 * opens without a word when an older one is gone.
 *
 * <p>Each batch adds a row and deletes that of the batch before it; the first row stays. So there are none or two: a batch that
 * is missing has left its predecessor's row, or the first one is not there.
 *
 * <pre>
 *   SYSTEM   FF number(8)
 * </pre>
 *
 * These rows are the database's own: no cursor without an end comes to them.
 *
 * <p>(Rejected: RocksDB's {@code track_and_verify_wals} and {@code .._in_manifest}, which know nothing of files from before the start, or
 * synced ones only.)
 *
 * <p><i>Guarded by {@link RocksWriter}.</i>
 */
final class BatchChain {
    /** Behind all keys of others. */
    static final byte[] START = {(byte) 0xFF};

    private static final byte[] END = {(byte) 0xFF, (byte) 0xFF};
    private static final byte[] EMPTY = {};

    private long last;

    /**
     * The chain of an open store.
     *
     * @throws CorruptStoreException if a batch is missing
     */
    BatchChain(RocksDatabase database) {
        List<Long> found = new ArrayList<>();
        try (RowCursor cursor = database.cursor(Family.SYSTEM, START, END, ReadOptions.DISK)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                found.add(ByteBuffer.wrap(cursor.key()).getLong(1));
            }
        }
        if (!found.isEmpty() && (found.size() != 2 || found.get(0) != 0)) {
            throw new CorruptStoreException("a file of the row store's log (*.log) is missing: there are batches "
                    + found + ", and not those between");
        }
        last = found.isEmpty() ? 0 : found.get(1);
    }

    /** Makes a batch the next one. */
    void add(WriteBatch batch, ColumnFamilyHandle system) throws RocksDBException {
        if (last == 0) {
            batch.put(system, key(0), EMPTY);
        } else {
            batch.delete(system, key(last));
        }
        batch.put(system, key(last + 1), EMPTY);
    }

    /** The batch was written. */
    void added() {
        last++;
    }

    private static byte[] key(long number) {
        return ByteBuffer.allocate(9).put(START).putLong(number).array();
    }
}
