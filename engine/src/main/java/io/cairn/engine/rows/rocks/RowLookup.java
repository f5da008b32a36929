package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.NewerRows;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.rocks.SstRows.Row;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;

/**
 * Looks up the current rows of one column family, for comparison with those of a single file. It never reads a blob.
 *
 * <p><i>Confined to one thread</i>, within {@link RocksDatabase#work}.
 */
final class RowLookup {
    /** The length of a row that is in a blob file. */
    static final int IN_BLOB = Integer.MAX_VALUE;

    private static final byte[] EMPTY = {};

    private final RocksDatabase database;
    private final WriteBuffer buffer;
    private final Family family;
    private final boolean hasBlobs;
    private final List<RowRange> dropped;

    RowLookup(RocksDatabase database, WriteBuffer buffer, Family family) {
        this.database = database;
        this.buffer = buffer;
        this.family = family;
        this.hasBlobs = database.blobBytes(family) > 0;
        this.dropped = buffer.dropped(family);
    }

    boolean hasBlobs() {
        return hasBlobs;
    }

    boolean hasDroppedRanges() {
        return !dropped.isEmpty();
    }

    /** Whether a file's row seems to be the current one. An overwrite with the same value goes unnoticed. */
    static boolean isSame(Row stored, Row current) {
        return current.valueBytes() == IN_BLOB
                || (current.valueBytes() == stored.valueBytes() && Arrays.equals(current.prefix(), stored.prefix()));
    }

    /** Returns the row that a key has now, or null if it has none. */
    @Nullable
    Row of(byte[] key) throws RocksDBException {
        if (dropped.stream().anyMatch(each -> each.contains(key))) {
            return null;
        }
        try (NewerRows buffered = buffer.pin(family)) {
            byte[] value = buffered.find(key);
            if (value != null) {
                return value == RowChanges.DELETED ? null : row(key, value, value.length);
            }
        }
        if (hasBlobs) {
            return storedUnlessBlob(key);
        }
        try (ReadOptions once = new ReadOptions().setFillCache(false)) {
            byte[] prefix = RocksDatabase.BUFFERS.get().value;
            int length = database.db().get(database.handle(family), once, key, prefix);
            return length < 0 ? null : row(key, prefix, length);
        }
    }

    /** A seek to the end of a range caches the blocks of the key but reads no value. Only a blob then needs the disk. */
    private @Nullable Row storedUnlessBlob(byte[] key) {
        try (RowCursor before = database.cursor(family, EMPTY, key, ReadMode.DISK)) {
            before.seek(key);
            byte[] value = database.get(family, key, ReadMode.MEMORY);
            return value == null ? null : row(key, value, value.length);
        } catch (WouldBlockException e) {
            return new Row(key, IN_BLOB, EMPTY);
        }
    }

    private static Row row(byte[] key, byte[] value, int length) {
        return new Row(key, length, Arrays.copyOf(value, Math.min(length, SstRows.PREFIX_BYTES)));
    }
}
