package io.cairn.engine.types.hash;

import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.FieldTimes;
import io.cairn.engine.types.element.LongMemberKey;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.element.PackedEdit;
import io.cairn.engine.types.element.PackedFields;
import org.jspecify.annotations.Nullable;

/**
 * A hash that a command is modifying. Changes accumulate until {@link #store()} adds them to the batch.
 *
 * <p>A hash that exceeds a threshold changes its encoding immediately. Expired fields remain visible here
 * until they are removed.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class HashEdit {
    /** The expiry of a field that has none. */
    public static final long NEVER = FieldTimes.NEVER;

    private final CommandBatch batch;
    private final int db;
    private final byte[] key;
    private final Limits limits;
    private long expireAtMillis;
    private Encoding encoding;
    private @Nullable PackedEdit packed;
    private long version;
    private long count;
    private FieldOrder order = new FieldOrder();
    private final long initialCount;
    private boolean modified;
    private boolean updated; // an existing value or expiry time was replaced or removed
    private boolean metaChanged;
    private long firstMillis;
    private boolean timesChanged;

    HashEdit(CommandBatch batch, int db, byte[] key, byte @Nullable [] row) {
        this.batch = batch;
        this.db = db;
        this.key = key;
        this.limits = batch.limits();
        this.expireAtMillis = row == null ? MetaRow.NO_EXPIRY : MetaRow.expireAtMillis(row);
        this.encoding = row == null ? Encoding.LISTPACK : MetaRow.encoding(row);
        this.firstMillis = row == null ? NEVER : MetaRow.fieldsExpireAtMillis(row);
        if (row == null) {
            packed = new PackedEdit(2);
        } else if (MetaRow.inRows(row)) {
            version = MetaRow.version(row);
            count = ElementRows.count(row);
            order = new FieldOrder(row);
        } else {
            packed = new PackedEdit(isTimed() ? PackedFields.STRIDE : 2, row, MetaRow.payloadStart(row));
        }
        initialCount = count();
    }

    /** Returns whether each packed field is followed by an expiry time. */
    private boolean isTimed() {
        return PackedFields.is(encoding);
    }

    /** Returns whether fields in rows may have expiry times. */
    private boolean hasTimes() {
        return firstMillis != NEVER || timesChanged;
    }

    /** Returns the number of fields, including the changes so far. */
    public long count() {
        PackedEdit small = packed;
        return small == null ? count : small.count();
    }

    /** Returns the current value of a field, or null. */
    public byte @Nullable [] get(byte[] field) {
        PackedEdit small = packed;
        if (small == null) {
            byte[] rowKey = ElementRows.key(version, field);
            byte[] value = batch.rows().get(Family.ROWS, rowKey);
            return value == null ? null : ElementRows.own(rowKey, value);
        }
        int at = small.find(field);
        return at < 0 ? null : small.copy(small.valueOf(at));
    }

    /** Returns whether a field exists, also if it has expired. */
    public boolean contains(byte[] field) {
        PackedEdit small = packed;
        return small == null ? batch.rows().valueBytes(ElementRows.key(version, field)) >= 0 : small.find(field) >= 0;
    }

    /** Sets a field and clears its expiry. Returns true if the field is new. */
    public boolean put(byte[] field, byte[] value) {
        return put(field, value, false);
    }

    /** Sets a field and keeps its expiry. Returns true if the field is new. */
    public boolean putKeepingExpiry(byte[] field, byte[] value) {
        return put(field, value, true);
    }

    private boolean put(byte[] field, byte[] value, boolean keepsTime) {
        modified = true;
        if (Math.max(field.length, value.length) > limits.hashMaxListpackValue()) {
            if (packed != null && (long) field.length + value.length < ElementRows.PACKED_BY_SIZE_BYTES_MAX) {
                encoding = PackedFields.withLongElement(encoding);
            } else {
                outgrow();
            }
        }
        PackedEdit small = packed;
        boolean isNew = small == null ? putRow(field, value) : putPacked(small, field, value);
        updated |= !isNew;
        if (!isNew && !keepsTime) {
            forgetTime(field);
        }
        if (count() > limits.hashMaxListpackEntries() || (encoding.isPackedBySize() && isTooLarge())) {
            outgrow();
        }
        return isNew;
    }

    private boolean isTooLarge() {
        return packed != null && packed.payloadBytes() > ElementRows.packedBytesMax(limits, encoding);
    }

    private boolean putPacked(PackedEdit small, byte[] field, byte[] value) {
        int at = small.find(field);
        if (at >= 0) {
            small.replace(small.valueOf(at), value);
        } else {
            small.append(field);
            small.appendValue(value);
            if (isTimed()) {
                small.appendValue(ElementRows.NOTHING);
            }
        }
        return at < 0;
    }

    /** Converts to the hashtable encoding in rows. */
    private void outgrow() {
        if (encoding != Encoding.HASHTABLE) {
            moveToRows();
            order.drop();
            encoding = Encoding.HASHTABLE;
            metaChanged = true;
        }
    }

    private boolean putRow(byte[] field, byte[] value) {
        byte[] rowKey = ElementRows.key(version, field);
        boolean isNew = batch.rows().valueBytes(rowKey) < 0;
        if (!isNew) {
            batch.rows().put(Family.ROWS, rowKey, LongMemberKey.value(field, value));
        } else {
            batch.rows().putNew(Family.ROWS, rowKey, LongMemberKey.value(field, value));
            count++;
            metaChanged = true;
        }
        metaChanged |= order.put(rowKey, field, value, isNew);
        return isNew;
    }

    /** Removes a field and returns whether it existed. */
    public boolean remove(byte[] field) {
        PackedEdit small = packed;
        if (small != null) {
            int at = small.find(field);
            if (at < 0) {
                return false;
            }
            small.remove(at);
            updated = true;
        } else {
            byte[] rowKey = ElementRows.key(version, field);
            if (batch.rows().valueBytes(rowKey) < 0) {
                return false;
            }
            forgetTime(field);
            batch.rows().delete(Family.ROWS, rowKey);
            order.remove(rowKey);
            count--;
            metaChanged = true;
        }
        modified = true;
        return true;
    }

    // ---- field expiry

    /** Removes the earliest expiring fields of a hash in rows without reading their rows. */
    public void remove(FieldTimes.ExpiredFields due) {
        for (FieldTimes.ExpiredField field : due.fields()) {
            batch.rows().delete(Family.SCORES, field.byTime());
            batch.rows().delete(Family.SCORES, field.byField(version));
            byte[] rowKey = field.rowKey(version);
            batch.rows().delete(Family.ROWS, rowKey);
            order.remove(rowKey);
        }
        count -= due.fields().size();
        byte[] next = due.next();
        firstMillis = next == null ? NEVER : FieldTimes.timeOf(next);
        metaChanged = true;
        modified = true;
    }

    /** Returns the expiry time of an existing field in Unix milliseconds, or {@link #NEVER}. */
    public long expiry(byte[] field) {
        PackedEdit small = packed;
        if (small == null) {
            return hasTimes() ? FieldTimes.of(batch, version, field) : NEVER;
        }
        int at = isTimed() ? small.find(field) : -1;
        if (at < 0) {
            return NEVER;
        }
        byte[] time = small.copy(small.valueOf(small.valueOf(at)));
        return time.length == 0 ? NEVER : FieldTimes.at(time, 0);
    }

    /** Sets the expiry time of an existing field. */
    public void expiry(byte[] field, long dueMillis) {
        long before = expiry(field);
        if (before == dueMillis) {
            return;
        }
        PackedEdit small = packed;
        if (small == null) {
            FieldTimes.change(batch, version, field, before, dueMillis);
            if (encoding == Encoding.LISTPACK) {
                encoding = Encoding.LISTPACKEX;
                metaChanged = true;
            }
        } else {
            if (!isTimed()) {
                small = PackedFields.from(small);
                packed = small;
                encoding = PackedFields.withExpiry(encoding);
            }
            updated |= before != NEVER;
            int at = small.find(field);
            small.replace(small.valueOf(small.valueOf(at)), PackedFields.element(dueMillis));
        }
        timesChanged = true;
        modified = true;
    }

    private void forgetTime(byte[] field) {
        if (isTimed() || (packed == null && hasTimes())) {
            expiry(field, NEVER);
        }
    }

    /**
     * Removes a field if it has expired. Removing the last field deletes the hash, so later puts go into a new hash
     * without a TTL.
     */
    public boolean removeIfExpired(byte[] field, long nowMillis) {
        if (firstMillis == NEVER || firstMillis > nowMillis) {
            return false;
        }
        long due = expiry(field);
        if (due == NEVER || due > nowMillis || !remove(field)) {
            return false;
        }
        if (count() == 0) {
            expireAtMillis = MetaRow.NO_EXPIRY;
            encoding = Encoding.LISTPACK;
            packed = new PackedEdit(2);
            firstMillis = NEVER;
            timesChanged = false;
            metaChanged = true;
        }
        return true;
    }

    private void moveToRows() {
        PackedEdit small = packed;
        if (small == null) {
            return;
        }
        version = batch.rows().newVersionOfElements();
        count = small.count();
        order = new FieldOrder();
        Packed all = small.reader();
        while (all.next()) {
            byte[] field = all.copy();
            all.next();
            byte[] rowKey = ElementRows.key(version, field);
            byte[] value = all.copy();
            batch.rows().putNew(Family.ROWS, rowKey, LongMemberKey.value(field, value));
            order.put(rowKey, field, value, true);
            if (isTimed()) {
                all.next();
                FieldTimes.change(batch, version, field, NEVER, PackedFields.time(all));
                timesChanged = true;
            }
        }
        packed = null;
        metaChanged = true;
    }

    /** Adds the changes, if any, to the batch. An empty hash deletes its key. */
    public void store() {
        if (!modified) {
            return;
        }
        if (encoding.isPackedBySize() && (isTooLarge() || (isUpdate() && batch.countUpdate(db, key)))) {
            outgrow();
        } else if (isTooLarge()) {
            moveToRows();
        }
        PackedEdit small = packed;
        if (count() == 0) {
            batch.set(db, key, null);
        } else if (small != null) {
            batch.set(db, key, PackedFields.row(small, encoding, expireAtMillis));
        } else {
            storeRows();
        }
    }

    /** Returns whether this edit has changed existing fields, and has neither extended nor emptied the hash. */
    private boolean isUpdate() {
        return updated && count() > 0 && count() <= initialCount;
    }

    private void storeRows() {
        long first = timesChanged ? FieldTimes.first(batch, version) : firstMillis;
        if (metaChanged || first != firstMillis) {
            byte[] row = order.meta(encoding, expireAtMillis, version, count);
            batch.set(db, key, first == NEVER ? row : MetaRow.withFieldsExpiry(row, first));
            firstMillis = first;
        } else {
            batch.touch(db, key);
        }
    }
}
