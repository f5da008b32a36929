package io.cairn.engine.types.hash;

import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.types.element.CollectionLoader;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.FieldTimes;
import io.cairn.engine.types.element.LongMemberKey;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.element.PackedEdit;
import io.cairn.engine.types.element.PackedFields;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds one hash during a bulk load.
 *
 * <p><i>Confined to the loading thread.</i>
 */
final class HashLoader implements CollectionLoader {
    private final RowBatch batch;
    private final LongSupplier versions;
    private final long expireAtMillis;
    private final Limits limits;
    private Encoding encoding = Encoding.LISTPACK;
    private @Nullable PackedEdit packed = new PackedEdit(2);
    private long version;
    private long count;
    private final FieldOrder order = new FieldOrder();
    private long firstMillis = FieldTimes.NEVER;

    HashLoader(RowBatch batch, LongSupplier versions, long expireAtMillis, long count, Limits limits) {
        this.batch = batch;
        this.versions = versions;
        this.expireAtMillis = expireAtMillis;
        this.limits = limits;
        if (count > limits.hashMaxListpackEntries()) {
            outgrow();
        }
    }

    @Override
    public void pair(byte[] field, byte[] value) {
        timedPair(field, value, FieldTimes.NEVER);
    }

    @Override
    public void timedPair(byte[] field, byte[] value, long fieldExpireAtMillis) {
        count++;
        if (count > limits.hashMaxListpackEntries()) {
            outgrow();
        } else if (Math.max(field.length, value.length) > limits.hashMaxListpackValue()) {
            if (packed != null && (long) field.length + value.length < ElementRows.PACKED_BY_SIZE_BYTES_MAX) {
                encoding = PackedFields.withLongElement(encoding);
            } else {
                outgrow();
            }
        }
        if (fieldExpireAtMillis != FieldTimes.NEVER) {
            takeTime(fieldExpireAtMillis);
        }
        PackedEdit small = packed;
        if (small == null) {
            putRow(field, value, fieldExpireAtMillis);
            return;
        }
        small.append(field);
        small.appendValue(value);
        if (PackedFields.is(encoding)) {
            small.appendValue(PackedFields.element(fieldExpireAtMillis));
        }
        if (small.payloadBytes() > ElementRows.packedBytesMax(limits, encoding)) {
            if (encoding.isPackedBySize()) {
                outgrow();
            } else {
                moveToRows(small);
            }
        }
    }

    private void takeTime(long dueMillis) {
        firstMillis = firstMillis == FieldTimes.NEVER ? dueMillis : Math.min(firstMillis, dueMillis);
        if (packed != null && !PackedFields.is(encoding)) {
            packed = PackedFields.from(packed);
        }
        encoding = PackedFields.withExpiry(encoding);
    }

    private void putRow(byte[] field, byte[] value, long dueMillis) {
        byte[] rowKey = ElementRows.key(version, field);
        batch.put(Family.ROWS, rowKey, LongMemberKey.value(field, value));
        order.put(rowKey, field, value, true);
        if (dueMillis != FieldTimes.NEVER) {
            batch.put(Family.SCORES, FieldTimes.byField(version, field), FieldTimes.bytes(dueMillis));
            batch.put(Family.SCORES, FieldTimes.byTime(version, dueMillis, field), FieldTimes.mark(field));
        }
    }

    /** Converts to the hashtable encoding in rows. */
    private void outgrow() {
        PackedEdit small = packed;
        if (small != null) {
            moveToRows(small);
        }
        order.drop();
        encoding = Encoding.HASHTABLE;
    }

    private void moveToRows(PackedEdit small) {
        version = versions.getAsLong();
        Packed all = small.reader();
        while (all.next()) {
            byte[] field = all.copy();
            all.next();
            byte[] value = all.copy();
            boolean timed = PackedFields.is(encoding) && all.next();
            putRow(field, value, timed ? PackedFields.time(all) : FieldTimes.NEVER);
        }
        packed = null;
    }

    @Override
    public byte[] row() {
        if (count == 0) {
            throw new IllegalStateException("a hash must have at least one field");
        }
        PackedEdit small = packed;
        if (small != null) {
            return PackedFields.row(small, encoding, expireAtMillis);
        }
        byte[] row = order.meta(encoding, expireAtMillis, version, count);
        return firstMillis == FieldTimes.NEVER ? row : MetaRow.withFieldsExpiry(row, firstMillis);
    }
}
