package io.cairn.engine.types;

import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.bloom.BloomType;
import io.cairn.engine.types.element.BatchElements;
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.hash.HashType;
import io.cairn.engine.types.json.JsonType;
import io.cairn.engine.types.list.ListType;
import io.cairn.engine.types.set.SetType;
import io.cairn.engine.types.spi.CollectionType;
import io.cairn.engine.types.spi.DataType;
import io.cairn.engine.types.spi.ModuleType;
import io.cairn.engine.types.stream.StreamType;
import io.cairn.engine.types.string.StringType;
import io.cairn.engine.types.zset.SortedSetType;
import java.io.IOException;

/**
 * The list of data types, and the entry to them for code that handles values of any type.
 *
 * <p><i>Immutable.</i>
 */
public final class DataTypes {
    private DataTypes() {}

    /** Returns the implementation of a type. */
    public static DataType of(ValueType type) {
        return switch (type) {
            case STRING -> StringType.INSTANCE;
            case LIST -> ListType.INSTANCE;
            case SET -> SetType.INSTANCE;
            case ZSET -> SortedSetType.INSTANCE;
            case HASH -> HashType.INSTANCE;
            case STREAM -> StreamType.INSTANCE;
            case JSON -> JsonType.INSTANCE;
            case BLOOM -> BloomType.INSTANCE;
            case INDEX -> throw new IllegalArgumentException("no key has the type " + type.typeName());
        };
    }

    /** Returns the type of the value with the given meta row. */
    public static DataType of(byte[] row) {
        return of(MetaRow.type(row));
    }

    /** Returns a type that was passed to {@link EntrySink#begin}. */
    public static CollectionType collection(ValueType type) {
        return (CollectionType) of(type);
    }

    /** Returns a type that was passed to {@link EntrySink#module}. */
    public static ModuleType module(ValueType type) {
        return (ModuleType) of(type);
    }

    /** Returns the number of elements, or 1 for a value that is not a collection. */
    public static long count(byte[] row) {
        return of(row).count(row);
    }

    /** See {@link DataType#bytes}. */
    public static long bytes(byte[] row) {
        return of(row).bytes(row);
    }

    /** Sends a key's value to the sink. It reserves the heap for each large element, and may wait for that. */
    public static void drain(int db, byte[] key, byte[] row, RowView view, EntrySink sink) throws IOException {
        if (!MetaRow.inRows(row)) {
            of(row).drain(db, key, row, view, sink);
            return;
        }
        try (ReservedDrain reserved = new ReservedDrain(sink)) {
            of(row).drain(db, key, row, view, reserved);
        }
    }

    /** Sends a key's value to the sink as the batch sees it. The key's stripe must be held if the value is in rows. */
    public static void drain(CommandBatch batch, int db, byte[] key, byte[] row, EntrySink sink) throws IOException {
        of(row).drain(db, key, row, new BatchElements(batch), sink);
    }

    /**
     * Proves that a value in rows can be copied completely from a view whose cursors over ROWS omit unreadable rows.
     *
     * @throws CorruptStoreException if a row may be missing
     */
    public static void requireAllRows(byte[] row, RowView readable) throws IOException {
        of(row).requireAllRows(row, new CheckedRows(readable, MetaRow.version(row)));
        drainReadable(0, new byte[0], row, readable, new EntrySink.Discarding());
    }

    /** Sends a value to the sink after {@link #requireAllRows} has succeeded. */
    public static void drainReadable(int db, byte[] key, byte[] row, RowView readable, EntrySink sink)
            throws IOException {
        try (ReservedDrain reserved = new ReservedDrain(sink)) {
            of(row).drainReadable(db, key, row, readable, reserved);
        }
    }

    /**
     * Checks that a value is consistent with itself: its size with its elements, and its elements with their indexes.
     * Returns the number of rows under its version that it does not use.
     *
     * @throws CorruptStoreException at the first inconsistency
     * @throws RuntimeException of another kind if a row cannot be decoded
     */
    public static long check(byte[] row, RowView view) {
        DataType type = of(row);
        Encoding encoding = MetaRow.encoding(row); // throws if it is unknown
        CheckedRows.require(
                !encoding.isPackedBySize() || !MetaRow.inRows(row), "a value in rows has a packed encoding");
        CheckedRows.require(type.mayBeEmpty() || type.count(row) > 0, "the collection is empty");
        if (!MetaRow.inRows(row)) {
            type.checkPacked(row);
            return 0;
        }
        CheckedRows rows = new CheckedRows(view, MetaRow.version(row));
        type.check(row, rows);
        return rows.orphans();
    }
}
