package io.cairn.engine.types.list;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.element.ElementRows;
import java.util.Arrays;

/**
 * Checks that a list in rows has an item at each of its positions.
 *
 * <p><i>Immutable.</i>
 */
public final class ListCheck {
    private ListCheck() {}

    /** Checks the list with the given meta row. */
    public static void check(byte[] meta, CheckedRows rows) {
        long head = ListRows.head(meta);
        long end = head + ListRows.count(meta);
        try (RowCursor cursor = rows.cursor(Family.ROWS)) {
            for (long position = head; position < end; ) {
                long number = ListBlock.number(position);
                requireItem(skipTo(cursor, ListRows.key(rows.version(), number), rows), position - head, end - head);
                ListBlock block = new ListBlock(cursor.value());
                cursor.next();
                for (; position < end && ListBlock.number(position) == number; position++) {
                    boolean exists = block.seek(ListBlock.slot(position)) && block.end() <= block.bytes().length;
                    requireItem(exists, position - head, end - head);
                    if (block.isOutside()) {
                        byte[] key = ListRows.outsideKey(rows.version(), position);
                        requireItem(skipTo(cursor, key, rows), position - head, end - head);
                        cursor.next();
                    }
                }
            }
            skipTo(cursor, ElementRows.end(rows.version()), rows);
        }
        rows.expectNone(Family.SCORES);
    }

    /** Counts the rows before a key as orphaned, and returns whether the key exists. */
    private static boolean skipTo(RowCursor cursor, byte[] key, CheckedRows rows) {
        for (; cursor.valid() && Arrays.compareUnsigned(cursor.key(), key) < 0; cursor.next()) {
            rows.orphaned(1);
        }
        return cursor.valid() && Arrays.equals(cursor.key(), key);
    }

    private static void requireItem(boolean exists, long index, long length) {
        if (!exists) {
            throw new CorruptStoreException(
                    "the length is " + length + ", but the item at index " + index + " is missing");
        }
    }
}
