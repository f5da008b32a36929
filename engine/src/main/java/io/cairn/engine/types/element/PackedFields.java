package io.cairn.engine.types.element;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;

/**
 * The layout of a packed hash that has, or once had, expiring fields. Each field and value is followed by a third
 * element that is either the eight-byte expiry time or empty.
 *
 * <p>The encoding is {@link Encoding#LISTPACKEX} or {@link Encoding#PACKED_HASHTABLE_EX}, and the layout stays after the
 * last expiring field is removed.
 *
 * <p><i>Immutable.</i>
 */
public final class PackedFields {
    /** The number of packed elements per field. */
    public static final int STRIDE = 3;

    private PackedFields() {}

    /** Returns whether a packed hash has this layout. */
    public static boolean is(byte[] row) {
        return is(MetaRow.encoding(row));
    }

    /** Returns whether a packed hash of that encoding has this layout. */
    public static boolean is(Encoding encoding) {
        return encoding == Encoding.LISTPACKEX || encoding == Encoding.PACKED_HASHTABLE_EX;
    }

    /** Decodes the reader's current element as an expiry time. */
    public static long time(Packed time) {
        return time.start() == time.end() ? FieldTimes.NEVER : FieldTimes.at(time.bytes(), time.start());
    }

    /** Encodes an expiry time as an element. */
    public static byte[] element(long dueMillis) {
        return dueMillis == FieldTimes.NEVER ? ElementRows.NOTHING : FieldTimes.bytes(dueMillis);
    }

    /** Converts a hash without expiry times to this layout. */
    public static PackedEdit from(PackedEdit pairs) {
        PackedEdit fields = new PackedEdit(STRIDE);
        Packed all = pairs.reader();
        while (all.next()) {
            fields.append(all.copy());
            all.next();
            fields.appendValue(all.copy());
            fields.appendValue(ElementRows.NOTHING);
        }
        return fields;
    }

    /** Returns the earliest expiry time of any field. */
    static long first(PackedEdit fields) {
        long first = FieldTimes.NEVER;
        Packed all = fields.reader();
        while (all.next()) {
            all.next();
            all.next();
            long time = time(all);
            if (time != FieldTimes.NEVER && (first == FieldTimes.NEVER || time < first)) {
                first = time;
            }
        }
        return first;
    }

    /** Returns the encoding of a hash after a field has got an expiry time. */
    public static Encoding withExpiry(Encoding encoding) {
        return switch (encoding) {
            case LISTPACK -> Encoding.LISTPACKEX;
            case PACKED_HASHTABLE -> Encoding.PACKED_HASHTABLE_EX;
            default -> encoding;
        };
    }

    /** Returns the encoding of a packed hash after it has got a field or value that is too long for a listpack. */
    public static Encoding withLongElement(Encoding encoding) {
        return is(encoding) ? Encoding.PACKED_HASHTABLE_EX : Encoding.PACKED_HASHTABLE;
    }

    /** Returns the meta row of a packed hash, with or without this layout. */
    public static byte[] row(PackedEdit fields, Encoding encoding, long expireAtMillis) {
        byte[] row = fields.row(ValueType.HASH, encoding, expireAtMillis);
        long first = is(encoding) ? first(fields) : FieldTimes.NEVER;
        return first == FieldTimes.NEVER ? row : MetaRow.withFieldsExpiry(row, first);
    }
}
