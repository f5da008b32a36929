package io.cairn.engine.types.hash;

import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.ElementVisitor;
import io.cairn.engine.types.element.FieldTimes;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.element.PackedFields;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Operations on hashes. A hash is packed into its meta row up to {@link ElementRows#packedBytesMax} bytes and
 * {@link Limits#hashMaxListpackEntries} fields, and has one row per field beyond that. A {@code hashtable} also moves to
 * rows if it is {@linkplain CommandBatch#countUpdate updated very often}.
 *
 * <p>The reported encoding depends only on the thresholds of {@link Limits}: {@code listpack} up to them and
 * {@code hashtable} beyond them, in either layout. Neither conversion is ever reversed.
 * A {@code listpack} keeps its insertion order, also in rows ({@link FieldOrder}). Reads take the meta row returned by
 * {@link CommandBatch#read}, and changes go through a {@link HashEdit}.
 *
 * <p>A hash with expiring fields stores the earliest expiry in its meta row ({@link MetaRow#fieldsExpireAtMillis}), and
 * until that time it is read like any other. The expiry times follow the packed fields ({@link PackedFields}) or have
 * their own rows ({@link FieldTimes}). Reads do not see expired fields, and only a primary deletes them.
 *
 * <p><i>Immutable.</i>
 */
public final class Hashes {
    private static final int STRIDE = 2;

    private Hashes() {}

    /** Returns the number of fields, including expired ones that are not yet deleted. */
    public static long count(byte[] row) {
        return MetaRow.inRows(row) ? ElementRows.count(row) : new Packed(row, MetaRow.payloadStart(row)).count();
    }

    /** Returns whether the hash has expired fields that are not yet deleted and must be hidden from reads. */
    public static boolean hides(CommandBatch batch, byte[] row) {
        long first = MetaRow.fieldsExpireAtMillis(row);
        return first != MetaRow.NO_EXPIRY && first <= batch.mode().expiryClockMillis();
    }

    /** The value of a field, or null. */
    public static byte @Nullable [] get(CommandBatch batch, byte[] row, byte[] field) {
        if (MetaRow.inRows(row)) {
            byte[] rowKey = ElementRows.key(MetaRow.version(row), field);
            byte[] value = batch.rows().get(Family.ROWS, rowKey);
            return value == null || isHidden(batch, row, field) ? null : ElementRows.own(rowKey, value);
        }
        Packed packed = new Packed(row, MetaRow.payloadStart(row));
        int skipped = PackedFields.is(row) ? 1 : 0;
        while (packed.next()) {
            boolean found = packed.is(field);
            packed.next();
            if (found) {
                byte[] value = packed.copy();
                return skipped > 0 && packed.next() && hides(batch, row) && isDue(batch, PackedFields.time(packed))
                        ? null
                        : value;
            }
            if (skipped > 0) {
                packed.next();
            }
        }
        return null;
    }

    /** The length of a field's value, or -1 if there is no such field. */
    public static int valueBytes(CommandBatch batch, byte[] row, byte[] field) {
        byte[] rowKey = MetaRow.inRows(row) ? ElementRows.key(MetaRow.version(row), field) : null;
        if (rowKey == null || ElementRows.isStub(rowKey)) { // The row of a long field also holds a part of the field.
            byte[] value = get(batch, row, field);
            return value == null ? -1 : value.length;
        }
        int bytes = batch.rows().valueBytes(rowKey);
        return bytes < 0 || isHidden(batch, row, field) ? -1 : bytes;
    }

    /** Returns whether an existing field has expired and must be hidden from reads. */
    static boolean isHidden(CommandBatch batch, byte[] row, byte[] field) {
        return hides(batch, row) && isDue(batch, expiry(batch, row, field));
    }

    private static boolean isDue(CommandBatch batch, long dueMillis) {
        return dueMillis != FieldTimes.NEVER && dueMillis <= batch.nowMillis();
    }

    /** Returns the expiry time of an existing field in Unix milliseconds, or {@link HashEdit#NEVER}. */
    public static long expiry(CommandBatch batch, byte[] row, byte[] field) {
        if (MetaRow.fieldsExpireAtMillis(row) == MetaRow.NO_EXPIRY) {
            return FieldTimes.NEVER;
        }
        return MetaRow.inRows(row)
                ? FieldTimes.of(batch, MetaRow.version(row), field)
                : new HashEdit(batch, 0, field, row).expiry(field);
    }

    /** A cursor over all unexpired fields. */
    public static ElementCursor cursor(CommandBatch batch, byte[] row) {
        if (MetaRow.inRows(row)) {
            return hides(batch, row)
                    ? ElementCursor.without(expired(batch, row), cursorOverRows(batch, row))
                    : cursorOverRows(batch, row);
        }
        if (!PackedFields.is(row)) {
            return ElementCursor.packed(row, STRIDE);
        }
        return ElementCursor.timed(row, batch.mode().expiryClockMillis());
    }

    /** Like {@link #cursor}, for callers that do not need the values. */
    public static ElementCursor names(CommandBatch batch, byte[] row) {
        if (!MetaRow.inRows(row) || FieldOrder.isIn(row)) {
            return cursor(batch, row);
        }
        return hides(batch, row)
                ? ElementCursor.without(expired(batch, row), ElementCursor.members(batch, row))
                : ElementCursor.members(batch, row);
    }

    /** A cursor over all fields, including expired ones. */
    public static ElementCursor cursorOverAll(CommandBatch batch, byte[] row) {
        return MetaRow.inRows(row) ? cursorOverRows(batch, row) : cursorOverPacked(row);
    }

    /** A cursor over all fields of a packed hash, including expired ones. */
    public static ElementCursor cursorOverPacked(byte[] row) {
        return PackedFields.is(row) ? ElementCursor.timed(row, Long.MIN_VALUE) : ElementCursor.packed(row, STRIDE);
    }

    private static ElementCursor cursorOverRows(CommandBatch batch, byte[] row) {
        if (!FieldOrder.isIn(row)) {
            return ElementCursor.rows(batch, row);
        }
        List<Element> fields = new ArrayList<>();
        try (ElementCursor all = ElementCursor.rows(batch, row)) {
            while (all.next()) {
                fields.add(all.element());
            }
        }
        return ElementCursor.of(FieldOrder.sorted(row, fields, field -> field));
    }

    private static Predicate<Element> expired(CommandBatch batch, byte[] row) {
        return FieldTimes.expired(batch, MetaRow.version(row), batch.nowMillis());
    }

    /** Returns the number of fields visible to reads. This requires a scan if some have expired. */
    public static long visible(CommandBatch batch, byte[] row) {
        if (!hides(batch, row)) {
            return count(row);
        }
        if (MetaRow.inRows(row)) {
            return count(row) - FieldTimes.countExpired(batch, MetaRow.version(row), batch.nowMillis());
        }
        long visible = 0;
        try (ElementCursor all = cursor(batch, row)) {
            while (all.next()) {
                visible++;
            }
        }
        return visible;
    }

    /**
     * Visits at least {@code count} fields, or all fields of a hash that is packed or keeps its insertion order.
     *
     * @param cursor 0, or the result of the previous call
     * @return the cursor at which to resume, or 0 at the end
     */
    public static long scan(CommandBatch batch, byte[] row, long cursor, long count, ElementVisitor visitor) {
        return scan(batch, row, cursor, count, field -> true, true, visitor);
    }

    /** A scan that visits only some of those fields. The filter and {@code withValues} are those of {@link ElementRows#scan}. */
    public static long scan(
            CommandBatch batch,
            byte[] row,
            long cursor,
            long count,
            Predicate<Element> filter,
            boolean withValues,
            ElementVisitor visitor) {
        if (MetaRow.inRows(row) && !FieldOrder.isIn(row)) {
            Predicate<Element> visible =
                    hides(batch, row) ? filter.and(field -> !isHidden(batch, row, field.member())) : filter;
            return ElementRows.scan(batch, row, cursor, count, visible, withValues, visitor);
        }
        try (ElementCursor all = cursor(batch, row)) {
            while (all.next()) {
                Element field = all.element();
                if (filter.test(field)) {
                    visitor.visit(field);
                }
            }
        }
        return 0;
    }

    /** Returns whether all fields of a hash in rows have expired. */
    public static boolean areAllExpired(CommandBatch batch, byte[] row, long nowMillis) {
        long version = MetaRow.version(row);
        return FieldTimes.isLastExpired(batch, version, nowMillis)
                && FieldTimes.countExpired(batch, version, nowMillis) == count(row);
    }

    /** Removes and returns up to {@code max} expired fields. Call it again if more have expired. */
    public static List<byte[]> removeExpired(
            CommandBatch batch, int db, byte[] key, byte[] row, long nowMillis, int max) {
        HashEdit hash = edit(batch, db, key, row);
        if (!MetaRow.inRows(row)) {
            List<byte[]> fields = packedExpired(row, nowMillis, max);
            fields.forEach(hash::remove);
            hash.store();
            return fields;
        }
        long version = MetaRow.version(row);
        FieldTimes.ExpiredFields due = FieldTimes.due(batch, version, nowMillis, max);
        List<byte[]> fields = due.fields().stream()
                .map(field -> FieldTimes.fieldOf(batch, version, field))
                .toList();
        hash.remove(due);
        hash.store();
        return fields;
    }

    private static List<byte[]> packedExpired(byte[] row, long nowMillis, int max) {
        List<byte[]> due = new ArrayList<>();
        Packed packed = new Packed(row, MetaRow.payloadStart(row));
        while (PackedFields.is(row) && packed.next() && due.size() < max) {
            byte[] field = packed.copy();
            packed.next();
            packed.next();
            long time = PackedFields.time(packed);
            if (time != FieldTimes.NEVER && time <= nowMillis) {
                due.add(field);
            }
        }
        return due;
    }

    /** Starts modifying a hash, given the meta row from {@link CommandBatch#write} or null for a new hash. */
    public static HashEdit edit(CommandBatch batch, int db, byte[] key, byte @Nullable [] row) {
        return new HashEdit(batch, db, key, row);
    }
}
