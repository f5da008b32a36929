package io.cairn.engine.types.element;

import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.StorageException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The field expiry times of a large hash, which is stored as element rows. Each expiring field has two SCORES rows
 * under the hash's version.
 *
 * <pre>
 *   by field: key := version(8) 00 hash(4) name    value := expiry(8)
 *   by time:  key := version(8) 01 expiry(8) name  value := empty, or hash(4) if the name is a stub
 * </pre>
 *
 * <p>By-field rows are in the same order as the fields' own rows. For stubs, see {@link LongMemberKey}. Integers are
 * big-endian and times are Unix milliseconds. A field without an expiry has neither row.
 *
 * <p><i>Immutable.</i>
 */
public final class FieldTimes {
    /** The expiry time of a field that does not expire. */
    public static final long NEVER = MetaRow.NO_EXPIRY;

    private static final byte BY_FIELD = 0;
    private static final byte BY_TIME = 1;
    private static final int KIND_AT = 8;
    private static final int TIME_AT = 9;
    private static final int FIELD_AT = 17;
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private FieldTimes() {}

    /** Returns the key of a field's by-field row. */
    public static byte[] byField(long version, byte[] field) {
        return byField(version, MemberHash.of(field), LongMemberKey.name(field));
    }

    private static byte[] byField(long version, int hash, byte[] name) {
        return ByteBuffer.allocate(13 + name.length)
                .putLong(version)
                .put(BY_FIELD)
                .putInt(hash)
                .put(name)
                .array();
    }

    /** Returns the ROWS key of the field that a by-field row refers to, or null for a by-time row. */
    public static byte @Nullable [] rowOf(byte[] key) {
        return key[KIND_AT] != BY_FIELD
                ? null
                : ByteBuffer.allocate(key.length - 1)
                        .put(key, 0, KIND_AT)
                        .put(key, KIND_AT + 1, key.length - KIND_AT - 1)
                        .array();
    }

    /** Returns the key of a field's by-time row. */
    public static byte[] byTime(long version, long dueMillis, byte[] field) {
        byte[] name = LongMemberKey.name(field);
        return ByteBuffer.allocate(FIELD_AT + name.length)
                .putLong(version)
                .put(BY_TIME)
                .putLong(dueMillis)
                .put(name)
                .array();
    }

    /** Returns the value of a field's by-time row, which is what is needed to locate the field's own row. */
    public static byte[] mark(byte[] field) {
        return LongMemberKey.isFor(field)
                ? ByteBuffer.allocate(Integer.BYTES)
                        .putInt(MemberHash.of(field))
                        .array()
                : ElementRows.NOTHING;
    }

    /** Returns the lower bound of the by-field rows. */
    public static byte[] fieldsStart(long version) {
        return ByteBuffer.allocate(TIME_AT).putLong(version).put(BY_FIELD).array();
    }

    /** Returns the lower bound of the by-time rows, which is also the upper bound of the by-field rows. */
    public static byte[] timesStart(long version) {
        return ByteBuffer.allocate(TIME_AT).putLong(version).put(BY_TIME).array();
    }

    /** Returns the time in the key of a by-time row. */
    public static long timeOf(byte[] byTime) {
        return at(byTime, TIME_AT);
    }

    /** Encodes a time as a row value, or as the entry that follows a packed field's value. */
    public static byte[] bytes(long dueMillis) {
        byte[] bytes = new byte[Long.BYTES];
        LONG.set(bytes, 0, dueMillis);
        return bytes;
    }

    /** Decodes the time at an index of an array. */
    public static long at(byte[] bytes, int index) {
        return (long) LONG.get(bytes, index);
    }

    /** Returns a field's expiry time. */
    public static long of(CommandBatch batch, long version, byte[] field) {
        byte[] value = batch.rows().get(Family.SCORES, byField(version, field));
        return value == null ? NEVER : at(value, 0);
    }

    /** Changes a field's expiry time. */
    public static void change(CommandBatch batch, long version, byte[] field, long beforeMillis, long afterMillis) {
        if (beforeMillis == afterMillis) {
            return;
        }
        if (beforeMillis != NEVER) {
            batch.rows().delete(Family.SCORES, byTime(version, beforeMillis, field));
        }
        if (afterMillis == NEVER) {
            batch.rows().delete(Family.SCORES, byField(version, field));
        } else {
            batch.rows().put(Family.SCORES, byField(version, field), bytes(afterMillis));
            batch.rows().putNew(Family.SCORES, byTime(version, afterMillis, field), mark(field));
        }
    }

    /** Returns the earliest expiry time of any field. */
    public static long first(CommandBatch batch, long version) {
        try (RowCursor cursor = batch.rows().cursor(Family.SCORES, timesStart(version), ElementRows.end(version))) {
            cursor.seekToFirst();
            return cursor.valid() ? timeOf(cursor.key()) : NEVER;
        }
    }

    /** The key of a by-time row and the hash of its field. */
    public record ExpiredField(byte[] byTime, int hash) {
        public byte[] byField(long version) {
            return FieldTimes.byField(version, hash, name());
        }

        public byte[] rowKey(long version) {
            return ElementRows.key(version, hash, name());
        }

        private byte[] name() {
            return Arrays.copyOfRange(byTime, FIELD_AT, byTime.length);
        }
    }

    /**
     * A run of expired fields, earliest first. A long field is returned on its own.
     *
     * @param next the key of the next by-time row, or null if there is none
     */
    public record ExpiredFields(List<ExpiredField> fields, byte @Nullable [] next) {}

    /** Returns up to {@code max} expired fields, and fewer if their names are long. */
    public static ExpiredFields due(CommandBatch batch, long version, long nowMillis, int max) {
        List<ExpiredField> fields = new ArrayList<>();
        long bytes = 0;
        try (RowCursor cursor = batch.rows().cursor(Family.SCORES, timesStart(version), ElementRows.end(version))) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                byte[] key = cursor.key();
                if (fields.size() == max
                        || bytes > LargeRows.THRESHOLD_BYTES
                        || timeOf(key) > nowMillis
                        || (isStub(key) && !fields.isEmpty())) {
                    return new ExpiredFields(fields, key);
                }
                bytes += key.length;
                fields.add(new ExpiredField(
                        key, isStub(key) ? ByteBuffer.wrap(cursor.value()).getInt() : hashOf(key)));
            }
        }
        return new ExpiredFields(fields, null);
    }

    private static boolean isStub(byte[] byTime) {
        return LongMemberKey.isIn(byTime, FIELD_AT);
    }

    private static int hashOf(byte[] byTime) {
        return MemberHash.of(byTime, FIELD_AT, byTime.length);
    }

    /** Returns the name of an expired field. For a long field this reads its own row. */
    public static byte[] fieldOf(CommandBatch batch, long version, ExpiredField due) {
        if (!isStub(due.byTime)) {
            return due.name();
        }
        byte[] rowKey = due.rowKey(version);
        byte[] value = batch.rows().get(Family.ROWS, rowKey);
        if (value == null) {
            throw new StorageException("an expiring field is missing from its hash");
        }
        return LongMemberKey.member(rowKey, ElementRows.MEMBER_START, value);
    }

    /** Counts the expired fields. */
    public static long countExpired(CommandBatch batch, long version, long nowMillis) {
        long count = 0;
        try (RowCursor cursor = batch.rows()
                .cursor(Family.SCORES, timesStart(version), byTime(version, nowMillis + 1, ElementRows.NOTHING))) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                count++;
            }
        }
        return count;
    }

    /** Returns whether every field that has an expiry has expired. */
    public static boolean isLastExpired(CommandBatch batch, long version, long nowMillis) {
        try (RowCursor cursor = batch.rows().cursor(Family.SCORES, timesStart(version), ElementRows.end(version))) {
            cursor.seekToLast();
            return cursor.valid() && at(cursor.key(), TIME_AT) <= nowMillis;
        }
    }

    /** Returns a test for expired fields. It keeps their names if they are few, and otherwise looks up each field. */
    public static Predicate<Element> expired(CommandBatch batch, long version, long nowMillis) {
        Set<ByteBuffer> due = new HashSet<>();
        long bytes = 0;
        try (RowCursor cursor = batch.rows()
                .cursor(Family.SCORES, timesStart(version), byTime(version, nowMillis + 1, ElementRows.NOTHING))) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                byte[] key = cursor.key();
                bytes += HeapReservation.CHUNK_BYTES + key.length;
                if (bytes > LargeRows.THRESHOLD_BYTES) {
                    return field -> {
                        long dueMillis = of(batch, version, field.member());
                        return dueMillis != NEVER && dueMillis <= nowMillis;
                    };
                }
                due.add(ByteBuffer.wrap(key, FIELD_AT, key.length - FIELD_AT));
            }
        }
        return field -> due.contains(ByteBuffer.wrap(LongMemberKey.name(field.member())));
    }

    /** Returns whether a by-field key and a ROWS key refer to the same field. */
    public static boolean isOf(byte[] byFieldKey, byte[] rowKey) {
        return Arrays.equals(byFieldKey, KIND_AT + 1, byFieldKey.length, rowKey, KIND_AT, rowKey.length);
    }
}
