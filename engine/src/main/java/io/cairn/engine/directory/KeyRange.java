package io.cairn.engine.directory;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CountedCursor;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.DataTypes;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive keys of a checkpoint. Their meta rows have been read, and the elements of large values are read on
 * demand.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class KeyRange {
    /**
     * A key with its meta row.
     *
     * @param space the key's slot in cluster mode, otherwise its database
     * @param rows the view from which its elements are read
     * @param rank its position among the keys in version order, or null if it is in key order
     */
    public record Key(int space, int db, byte[] name, byte[] row, RowView rows, byte @Nullable [] rank) {}

    private final List<Key> keys;
    private long rowsRead;

    KeyRange(List<Key> keys) {
        this.keys = keys;
    }

    /** The keys in order. There is at least one, and either all or none have a rank. */
    public List<Key> keys() {
        return keys;
    }

    /** Sends one of the keys to a sink. */
    public void drain(Key key, EntrySink sink) throws IOException {
        rowsRead++;
        RowView elements = MetaRow.inRows(key.row()) ? new CountingView(key) : key.rows();
        DataTypes.drain(key.db(), key.name(), key.row(), elements, sink);
    }

    /** The work that {@link #drain} has done so far, in the unit of {@link Checkpoint#estimatedRows}. */
    public long rowsRead() {
        return rowsRead;
    }

    /** Counts one row per element. A sorted set is read from SCORES, which has as many rows for it as ROWS. */
    private final class CountingView implements RowView {
        private final Family counted;
        private final RowView view;

        CountingView(Key key) {
            counted = DataTypes.of(key.row()).drainedFamily();
            view = key.rows();
        }

        @Override
        public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
            return view.get(family, key, mode);
        }

        @Override
        public byte @Nullable [] meta(int hash, int namespace, byte[] key, ReadMode mode) {
            return view.meta(hash, namespace, key, mode);
        }

        @Override
        public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
            RowCursor cursor = view.cursor(family, from, to, mode);
            int[] moves = {0}; // a cursor makes one move more than it finds rows
            return family == counted ? new CountedCursor(cursor, () -> rowsRead += moves[0]++ == 0 ? 0 : 1) : cursor;
        }

        @Override
        public void close() {
            // The checkpoint owns the view.
        }
    }
}
