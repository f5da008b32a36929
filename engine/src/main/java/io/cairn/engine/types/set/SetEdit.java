package io.cairn.engine.types.set;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.types.element.CanonicalInteger;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.Integers;
import io.cairn.engine.types.element.LongMemberKey;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.element.PackedEdit;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A set that a command is modifying. Changes accumulate until {@link #store()} adds them to the batch.
 *
 * <p>A set that exceeds a threshold changes its encoding and layout immediately.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class SetEdit {
    private static final int SPARE_CAPACITY = 8;

    private final CommandBatch batch;
    private final int db;
    private final byte[] key;
    private final long expireAtMillis;
    private final Limits limits;
    private Encoding encoding;
    private long @Nullable [] integers;
    private @Nullable PackedEdit packed;
    private long version;
    private long count;
    private boolean modified;
    private boolean updated; // a packed member was removed

    SetEdit(CommandBatch batch, int db, byte[] key, byte @Nullable [] row) {
        this.batch = batch;
        this.db = db;
        this.key = key;
        this.limits = batch.limits();
        this.expireAtMillis = row == null ? MetaRow.NO_EXPIRY : MetaRow.expireAtMillis(row);
        this.encoding = row == null ? Encoding.INTSET : MetaRow.encoding(row);
        if (row == null) {
            integers = new long[SPARE_CAPACITY];
            return;
        }
        count = Sets.count(row);
        if (MetaRow.inRows(row)) {
            version = MetaRow.version(row);
        } else if (Sets.isIntegers(row)) {
            integers = Integers.values(row, SPARE_CAPACITY);
        } else {
            packed = new PackedEdit(1, row, MetaRow.payloadStart(row));
        }
    }

    /** Returns the number of members, including the changes so far. */
    public long count() {
        return count;
    }

    /** Adds a member and returns false if it was already present. */
    public boolean add(byte[] member) {
        if (encoding == Encoding.INTSET && !CanonicalInteger.isCanonical(member)) {
            outgrow();
        }
        long[] values = integers;
        PackedEdit small = packed;
        boolean added;
        if (values != null) {
            added = addInteger(values, CanonicalInteger.parse(member));
        } else if (small != null) {
            added = small.find(member) < 0;
            if (added) {
                addPacked(small, member);
            }
        } else {
            added = addRow(member);
        }
        if (added) {
            count++;
            modified = true;
            settle();
        }
        return added;
    }

    private boolean addInteger(long[] values, long value) {
        int size = (int) count;
        int found = Arrays.binarySearch(values, 0, size, value);
        if (found >= 0) {
            return false;
        }
        int at = -found - 1;
        long[] grown = size == values.length ? Arrays.copyOf(values, size * 2) : values;
        System.arraycopy(grown, at, grown, at + 1, size - at);
        grown[at] = value;
        integers = grown;
        return true;
    }

    private boolean addRow(byte[] member) {
        byte[] rowKey = ElementRows.key(version, member);
        if (batch.rows().get(Family.ROWS, rowKey) != null) {
            return false;
        }
        batch.rows().putNew(Family.ROWS, rowKey, LongMemberKey.value(member, ElementRows.NOTHING));
        return true;
    }

    /** Leaves the intset encoding, or only the integer layout, once there are too many members. */
    private void settle() {
        if (encoding == Encoding.INTSET && count > limits.setMaxIntsetEntries()) {
            outgrow();
        } else if (integers != null && count > Sets.PACKED_INTEGERS_MAX) {
            convertIntegers();
        }
    }

    /** Converts from the intset encoding to hashtable. */
    private void outgrow() {
        encoding = Encoding.HASHTABLE;
        convertIntegers();
    }

    /** Converts the integer array to packed strings, or to rows if the encoding is still intset. */
    private void convertIntegers() {
        long[] values = integers;
        if (values == null) {
            return;
        }
        integers = null;
        if (encoding == Encoding.HASHTABLE) {
            packed = new PackedEdit(1);
        } else {
            version = batch.rows().newVersionOfElements();
        }
        for (int i = 0; i < count; i++) {
            byte[] member = CanonicalInteger.text(values[i]);
            PackedEdit small = packed;
            if (small != null) {
                addPacked(small, member);
            } else {
                putRow(member);
            }
        }
    }

    /** Adds an absent member to the packed members, moving them to rows if it does not fit. */
    private void addPacked(PackedEdit small, byte[] member) {
        encoding = Sets.withMember(encoding, member);
        if (Sets.fitsPacked(limits, small, encoding, member)) {
            small.append(member);
        } else {
            moveToRows(small);
            putRow(member);
        }
    }

    private void moveToRows(PackedEdit small) {
        encoding = encoding.inRows();
        version = batch.rows().newVersionOfElements();
        Packed all = small.reader();
        while (all.next()) {
            putRow(all.copy());
        }
        packed = null;
    }

    private void putRow(byte[] member) {
        batch.rows()
                .putNew(
                        Family.ROWS,
                        ElementRows.key(version, member),
                        LongMemberKey.value(member, ElementRows.NOTHING));
    }

    /** Removes a member and returns whether it was present. */
    public boolean remove(byte[] member) {
        long[] values = integers;
        PackedEdit small = packed;
        boolean removed;
        if (values != null) {
            removed = CanonicalInteger.isCanonical(member) && removeInteger(values, CanonicalInteger.parse(member));
        } else if (small != null) {
            int at = small.find(member);
            removed = at >= 0;
            if (removed) {
                small.remove(at);
                updated = true;
            }
        } else {
            byte[] rowKey = ElementRows.key(version, member);
            removed = batch.rows().get(Family.ROWS, rowKey) != null;
            if (removed) {
                batch.rows().delete(Family.ROWS, rowKey);
            }
        }
        if (removed) {
            count--;
            modified = true;
        }
        return removed;
    }

    /** Removes a member that is known to be present, without looking it up. */
    public void take(byte[] member) {
        if (integers != null || packed != null) {
            remove(member);
            return;
        }
        batch.rows().delete(Family.ROWS, ElementRows.key(version, member));
        count--;
        modified = true;
    }

    private boolean removeInteger(long[] values, long value) {
        int size = (int) count;
        int at = Arrays.binarySearch(values, 0, size, value);
        if (at < 0) {
            return false;
        }
        System.arraycopy(values, at + 1, values, at, size - at - 1);
        return true;
    }

    /** Adds the changes, if any, to the batch. An empty set deletes its key. */
    public void store() {
        if (!modified) {
            return;
        }
        if (packed != null && encoding.isPackedBySize() && updated && count > 0 && batch.countUpdate(db, key)) {
            moveToRows(packed);
        }
        long[] values = integers;
        PackedEdit small = packed;
        if (count == 0) {
            batch.set(db, key, null);
        } else if (values != null) {
            batch.set(db, key, Integers.row(expireAtMillis, values, (int) count));
        } else if (small != null) {
            batch.set(db, key, small.row(ValueType.SET, encoding, expireAtMillis));
        } else {
            batch.set(db, key, ElementRows.meta(ValueType.SET, encoding, expireAtMillis, version, count));
        }
    }
}
