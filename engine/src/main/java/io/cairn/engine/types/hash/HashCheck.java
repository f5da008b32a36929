package io.cairn.engine.types.hash;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.element.CheckedRows;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.FieldTimes;
import io.cairn.engine.types.element.MultisetHash;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.element.PackedFields;
import java.util.Arrays;

/**
 * Checks the field count of a hash in rows, and that both indexes of its {@link FieldTimes} agree with the fields and
 * with the meta row.
 *
 * <p><i>Immutable.</i>
 */
final class HashCheck {
    private static final int TIME_NAME_START = 17;

    private HashCheck() {}

    /** Checks the hash with the given meta row. */
    static void check(byte[] meta, CheckedRows rows) {
        MultisetHash times = new MultisetHash();
        try (RowCursor fields = rows.cursor(Family.ROWS);
                RowCursor index = rows.cursor(Family.SCORES)) {
            long count = 0;
            for (; fields.valid(); fields.next(), count++) {
                byte[] key = fields.key();
                CheckedRows.requireHash(key);
                if (index.valid() && Arrays.equals(FieldTimes.rowOf(index.key()), key)) {
                    times.add(1, FieldTimes.at(index.value(), 0), suffix(key, ElementRows.MEMBER_START));
                    index.next();
                }
            }
            CheckedRows.requireCount("field count", ElementRows.count(meta), count);
            if (index.valid()) {
                CheckedRows.require(
                        FieldTimes.rowOf(index.key()) == null, "a field that does not exist has an expiry time");
                requireEarliest(meta, FieldTimes.timeOf(index.key()));
            }
            for (; index.valid(); index.next()) {
                times.add(-1, FieldTimes.timeOf(index.key()), suffix(index.key(), TIME_NAME_START));
            }
        }
        CheckedRows.require(times.isEmpty(), "the field expiry index does not match the expiry times of the fields");
    }

    /** Checks a hash that is stored in its meta row. */
    static void checkPacked(byte[] meta) {
        CheckedRows.requirePacked(meta, PackedFields.is(meta) ? PackedFields.STRIDE : 2);
        Packed strings = new Packed(meta, MetaRow.payloadStart(meta));
        for (int i = 1; PackedFields.is(meta) && strings.next(); i++) {
            if (i % PackedFields.STRIDE == 0) {
                requireEarliest(meta, PackedFields.time(strings));
            }
        }
    }

    /** Throws if a field expires before the time at which active expiry would look at its hash. */
    private static void requireEarliest(byte[] meta, long fieldMillis) {
        long earliest = MetaRow.fieldsExpireAtMillis(meta);
        CheckedRows.require(
                fieldMillis == FieldTimes.NEVER || (earliest != FieldTimes.NEVER && earliest <= fieldMillis),
                "a field expires before the earliest field expiry that the key records");
    }

    private static byte[] suffix(byte[] key, int from) {
        return Arrays.copyOfRange(key, from, key.length);
    }
}
