package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.GapCursor;
import io.cairn.engine.rows.Gaps;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.rocks.RocksDatabase;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The rows as the write buffer and RocksDB hold them, without any cache. The write buffer is read first, because it
 * releases a memtable only after RocksDB has its rows.
 *
 * <p><i>Thread-safe.</i>
 */
final class StoredRows {
    private final RocksDatabase database;
    private final WriteBuffer buffer;
    private final KeyFilter keys;
    private final Function<Family, Gaps> gaps;

    /** @param gaps returns the key ranges in which RocksDB has no live rows */
    StoredRows(RocksDatabase database, WriteBuffer buffer, KeyFilter keys, Function<Family, Gaps> gaps) {
        this.database = database;
        this.buffer = buffer;
        this.keys = keys;
        this.gaps = gaps;
    }

    /** Whether a key certainly has no row in META. The order matters: a flush moves keys from the buffer to the filter. */
    boolean provesAbsent(int hash, int namespace, byte[] key) {
        return !buffer.mayContainKey(hash) && keys.provesAbsent(namespace, key);
    }

    /** Touches what {@link #provesAbsent} reads. The result is meaningless. */
    int touchKey(int hash) {
        return buffer.touchKey(hash) + keys.touch(hash);
    }

    /** Returns the key's row, or null if it has none. */
    byte @Nullable [] find(Family family, int hash, int namespace, byte[] key, ReadMode mode) {
        byte[] row = buffer.find(family, hash, namespace, key);
        if (row != null) {
            return row == RowChanges.DELETED ? null : LargeRows.found(row);
        }
        byte[] flushed = database.get(family, family.fullKey(namespace, key), mode);
        if (family == Family.META) {
            buffer.foundInMeta(flushed);
        }
        return flushed;
    }

    /** Opens a cursor over the write buffer and RocksDB. */
    RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
        return merged(
                family,
                from,
                to,
                mode,
                (low, high, isLimited) ->
                        database.cursor(family, low, high, mode, isLimited ? RocksDatabase.SKIPPED_MAX : 0));
    }

    /**
     * Opens a cursor for a range of about {@code bytes} bytes, which it reads at once. It throws
     * {@link WouldBlockException} at a long run of tombstones, whatever the mode.
     */
    RowCursor shortCursor(Family family, byte[] from, byte[] to, ReadMode mode, int bytes) {
        return merged(family, from, to, mode, (low, high, isLimited) -> {
            if (!isLimited) {
                throw WouldBlockException.INSTANCE;
            }
            return database.cursor(family, low, high, mode, RocksDatabase.SKIPPED_MAX, bytes);
        });
    }

    private RowCursor merged(
            Family family, byte[] from, byte @Nullable [] to, ReadMode mode, GapCursor.Opener flushed) {
        return GapCursor.merged(() -> buffer.pin(family), flushed, gaps.apply(family), from, to, mode.mayWait());
    }
}
