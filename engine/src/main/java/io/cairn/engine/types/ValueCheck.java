package io.cairn.engine.types;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.Integers;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.element.PackedFields;
import io.cairn.engine.types.element.PackedScores;
import io.cairn.engine.types.hash.HashCheck;
import io.cairn.engine.types.list.ListCheck;
import io.cairn.engine.types.stream.StreamCheck;
import io.cairn.engine.types.string.Strings;
import io.cairn.engine.types.zset.SortedSetCheck;

/**
 * Checks that a stored value of any type is consistent with itself: its size with its elements, and its elements with
 * their indexes. Memory use depends neither on the number of elements nor on their length.
 *
 * <p><i>Immutable.</i>
 */
public final class ValueCheck {
    private ValueCheck() {}

    /**
     * Checks the value with the given meta row, and returns the number of rows under its version that it does not use.
     *
     * @throws CorruptStoreException at the first inconsistency
     * @throws RuntimeException of another kind if a row cannot be decoded
     */
    public static long check(byte[] meta, RowView view) {
        ValueType type = MetaRow.type(meta);
        Encoding encoding = MetaRow.encoding(meta);
        boolean mayBeEmpty = type == ValueType.STRING || type == ValueType.STREAM;
        CheckedRows.require(mayBeEmpty || StoredValues.count(meta) > 0, "the collection is empty");
        if (!MetaRow.inRows(meta)) {
            checkPacked(type, encoding, meta);
            return 0;
        }
        CheckedRows rows = new CheckedRows(view, MetaRow.version(meta));
        switch (type) {
            case STRING -> checkChunks(meta, rows);
            case LIST -> ListCheck.check(meta, rows);
            case SET -> checkMembers(meta, rows);
            case ZSET -> SortedSetCheck.check(meta, rows);
            case HASH -> HashCheck.check(meta, rows);
            case STREAM -> StreamCheck.check(meta, rows);
        }
        return rows.orphans();
    }

    private static void checkPacked(ValueType type, Encoding encoding, byte[] meta) {
        if (encoding == Encoding.INTSET) {
            for (int i = 1; i < Integers.count(meta); i++) {
                CheckedRows.require(Integers.at(meta, i - 1) < Integers.at(meta, i), "the integers are not sorted");
            }
        } else if (type == ValueType.ZSET) {
            CheckedRows.require(PackedScores.count(meta) < meta.length, "the member count exceeds the stored members");
            PackedScores members = new PackedScores(meta);
            CheckedRows.require(
                    members.at(members.count() - 1).end() == meta.length,
                    "the member count does not match the members");
        } else if (type != ValueType.STRING) {
            CheckedRows.require(type != ValueType.STREAM, "the stream has no rows");
            int stride = type != ValueType.HASH ? 1 : PackedFields.is(meta) ? PackedFields.STRIDE : 2;
            Packed elements = new Packed(meta, MetaRow.payloadStart(meta));
            long found = 0;
            while (elements.next()) {
                CheckedRows.require(
                        elements.start() <= elements.end() && elements.end() <= meta.length, "an element is truncated");
                found++;
                if (stride == PackedFields.STRIDE && found % stride == 0) {
                    HashCheck.requireEarliest(meta, PackedFields.time(elements));
                }
            }
            CheckedRows.require(found % stride == 0, "a field has no value");
            CheckedRows.requireCount("element count", elements.count(), found / stride);
        }
    }

    /** A chunk may be absent or short, which stands for zeros, so only excess bytes can be detected. */
    private static void checkChunks(byte[] meta, CheckedRows rows) {
        try (RowCursor chunks = rows.cursor(Family.ROWS)) {
            for (; chunks.valid(); chunks.next()) {
                int bytes = chunks.valueBytes();
                CheckedRows.require(
                        bytes <= Strings.CHUNK_BYTES && Strings.offset(chunks.key()) + bytes <= Strings.length(meta),
                        "a chunk extends beyond the length of the string");
            }
        }
        rows.expectNone(Family.SCORES);
    }

    private static void checkMembers(byte[] meta, CheckedRows rows) {
        long count = 0;
        try (RowCursor members = rows.cursor(Family.ROWS)) {
            for (; members.valid(); members.next(), count++) {
                CheckedRows.requireHash(members.key());
            }
        }
        CheckedRows.requireCount("member count", ElementRows.count(meta), count);
        rows.expectNone(Family.SCORES);
    }
}
