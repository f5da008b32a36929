package io.cairn.engine.types;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.NewRows;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.ScoreKeys;
import io.cairn.engine.types.spi.DataType;
import java.nio.ByteBuffer;

/**
 * Key operations that are the same for every value type.
 *
 * <p>They rely on the layout rule of {@link DataType}.
 *
 * <p><i>Immutable.</i>
 */
public final class Keys {
    private static final int ROW_BYTES = 256;

    private Keys() {}

    /** Copies a value and returns the copy's meta row. Element rows are copied under a new version. */
    public static byte[] copy(CommandBatch batch, byte[] row) {
        if (!MetaRow.inRows(row)) {
            return row.clone();
        }
        long from = MetaRow.version(row);
        try (NewRows rows = new NewRows(batch, countRows(batch, from))) {
            long to = rows.newVersion();
            copyRows(batch, Family.ROWS, from, rows, to);
            copyRows(batch, Family.SCORES, from, rows, to);
            rows.finish();
            byte[] copy = row.clone();
            MetaRow.payloadLong(copy, 0, to);
            return copy;
        }
    }

    /** Estimates the rows of a copy, up to the threshold of {@link NewRows}. A large row counts as several. */
    private static long countRows(CommandBatch batch, long version) {
        long count = 0;
        for (Family family : new Family[] {Family.ROWS, Family.SCORES}) {
            try (RowCursor cursor = cursor(batch, family, version)) {
                for (cursor.seekToFirst(); cursor.valid() && count < NewRows.MIN_INGESTED_ROWS; cursor.next()) {
                    count += 1 + (cursor.key().length + cursor.valueBytes()) / ROW_BYTES;
                }
            }
        }
        return count;
    }

    private static void copyRows(CommandBatch batch, Family family, long from, NewRows rows, long to) {
        try (RowCursor cursor = cursor(batch, family, from)) {
            // Versions only increase, so the copies that the batch buffers sort after this range and the cursor never
            // reaches them.
            long copies = 0;
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                batch.needs().expectRows(++copies);
                byte[] copied = cursor.key().clone();
                ByteBuffer.wrap(copied).putLong(0, to);
                // A batch edits the index nodes that it has put in place, so two sets must not share an array.
                boolean isEdited = family == Family.SCORES && ScoreKeys.isIndexNode(copied);
                rows.put(family, copied, isEdited ? cursor.value().clone() : cursor.value());
            }
        }
    }

    private static RowCursor cursor(CommandBatch batch, Family family, long version) {
        return batch.rows().cursor(family, SystemRows.versionStart(version), SystemRows.versionStart(version + 1));
    }
}
