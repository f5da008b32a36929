package io.cairn.engine.types.set;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.types.element.CanonicalInteger;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.Integers;
import io.cairn.engine.types.element.LongMemberKey;
import io.cairn.engine.types.element.Packed;
import io.cairn.engine.types.element.PackedEdit;
import java.util.Arrays;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds one set from distinct members, choosing the layout that they require.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class SetBuilder {
    /** Receives the rows of a large set. */
    @FunctionalInterface
    interface RowTarget {
        /** Puts a row of ROWS. */
        void put(byte[] key, byte[] value);
    }

    private final LongSupplier versions;
    private final RowTarget target;
    private final Limits limits;
    private Encoding encoding;
    private long @Nullable [] integers;
    private @Nullable PackedEdit packed;
    private long version;
    private long count;

    /**
     * @param intset whether to use the intset encoding until a member or the member count rules it out
     */
    SetBuilder(LongSupplier versions, RowTarget target, long expected, Limits limits, boolean intset) {
        this.versions = versions;
        this.target = target;
        this.limits = limits;
        encoding = intset ? Encoding.INTSET : Encoding.HASHTABLE;
        if (encoding == Encoding.INTSET && expected <= Sets.PACKED_INTEGERS_MAX) {
            integers = new long[(int) Math.max(1, expected)];
        } else if (encoding == Encoding.HASHTABLE && expected <= Sets.PACKED_MEMBERS_MAX) {
            packed = new PackedEdit(1);
        } else {
            version = versions.getAsLong();
        }
    }

    void add(byte[] member) {
        if (encoding == Encoding.INTSET
                && (count == limits.setMaxIntsetEntries() || !CanonicalInteger.isCanonical(member))) {
            encoding = Encoding.HASHTABLE;
            convertIntegers();
        }
        if (count == Sets.PACKED_INTEGERS_MAX) {
            convertIntegers();
        }
        long[] values = integers;
        int at = (int) count++;
        if (values == null) {
            addText(member);
            return;
        }
        values = at == values.length ? Arrays.copyOf(values, at * 2) : values;
        values[at] = CanonicalInteger.parse(member);
        integers = values;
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
            version = versions.getAsLong();
        }
        Arrays.sort(values, 0, (int) count);
        for (int i = 0; i < count; i++) {
            addText(CanonicalInteger.text(values[i]));
        }
    }

    private void addText(byte[] member) {
        PackedEdit small = packed;
        if (small != null) {
            encoding = Sets.withMember(encoding, member);
            if (Sets.fitsPacked(limits, small, encoding, member)) {
                small.append(member);
                return;
            }
            encoding = encoding.inRows();
            version = versions.getAsLong();
            Packed all = small.reader();
            while (all.next()) {
                putRow(all.copy());
            }
            packed = null;
        }
        putRow(member);
    }

    private void putRow(byte[] member) {
        target.put(ElementRows.key(version, member), LongMemberKey.value(member, ElementRows.NOTHING));
    }

    byte[] row(long expireAtMillis) {
        if (count == 0) {
            throw new IllegalStateException("a set must have at least one member");
        }
        long[] values = integers;
        if (values != null) {
            Arrays.sort(values, 0, (int) count);
            return Integers.row(expireAtMillis, values, (int) count);
        }
        PackedEdit small = packed;
        return small == null
                ? ElementRows.meta(ValueType.SET, encoding, expireAtMillis, version, count)
                : small.row(ValueType.SET, encoding, expireAtMillis);
    }
}
