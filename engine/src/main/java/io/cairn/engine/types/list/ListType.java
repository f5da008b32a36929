package io.cairn.engine.types.list;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.element.CollectionLoader;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.spi.CollectionType;
import io.cairn.engine.types.spi.DataType;
import io.cairn.engine.types.spi.RemnantEraser;
import io.cairn.engine.types.spi.ValueChunks;
import java.io.IOException;
import java.util.Arrays;
import java.util.function.LongSupplier;

/**
 * The {@link DataType} of {@link Lists}.
 *
 * <p><i>Immutable.</i>
 */
public enum ListType implements CollectionType {
    INSTANCE;

    @Override
    public long count(byte[] row) {
        return Lists.size(row);
    }

    @Override
    public void drain(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        sink.begin(db, key, MetaRow.expireAtMillis(row), ValueType.LIST, count(row));
        if (MetaRow.inRows(row)) {
            ListRows.drain(row, view, sink);
        } else {
            Packed items = PackedList.items(row);
            while (items.next()) {
                sink.element(items.copy());
            }
        }
        sink.end();
    }

    @Override
    public CollectionLoader loader(
            long count, long expireAtMillis, Limits limits, RowBatch rowBatch, LongSupplier versions) {
        return new ListLoader(expireAtMillis, limits, versions, rowBatch);
    }

    @Override
    public RemnantEraser remnantEraser() {
        return PoppedItems.INSTANCE;
    }

    @Override
    public String addCommand() {
        return "RPUSH";
    }

    @Override
    public ValueChunks chunks(CommandBatch batch, byte[] name, byte[] row, ValueChunks.Serializer serializer) {
        return new ListChunks(name, row);
    }

    @Override
    public void checkPacked(byte[] row) {
        CheckedRows.requirePacked(row, 1);
    }

    /** Checks that the list has an item at each of its positions. */
    @Override
    public void check(byte[] row, CheckedRows rows) {
        long head = ListRows.head(row);
        long end = head + ListRows.count(row);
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
            rows.orphaned(Family.ROWS, cursor.key());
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
