package io.cairn.engine.rows;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A range of keys in one column family.
 *
 * <p><i>Immutable.</i>
 *
 * @param from the start key, inclusive
 * @param to the end key, exclusive
 */
public record RowRange(Family family, byte[] from, byte[] to) {
    /** Returns the smallest range that contains a key and an earlier range, if there is one. */
    public static RowRange including(@Nullable RowRange range, Family family, byte[] key) {
        if (range == null) {
            return new RowRange(family, key, RowCursor.successor(key));
        }
        if (range.contains(key)) {
            return range;
        }
        return Arrays.compareUnsigned(key, range.from) < 0
                ? new RowRange(family, key, range.to)
                : new RowRange(family, range.from, RowCursor.successor(key));
    }

    /** Whether a key lies within this range. */
    public boolean contains(byte[] key) {
        return Arrays.compareUnsigned(from, key) <= 0 && Arrays.compareUnsigned(key, to) < 0;
    }

    /** The version that all rows of a range of ROWS or SCORES share, or -1 if the range spans several. */
    public static long version(byte[] from, byte @Nullable [] to) {
        if (to == null || from.length < Long.BYTES || to.length < Long.BYTES) {
            return -1;
        }
        long version = ByteBuffer.wrap(from).getLong();
        long end = ByteBuffer.wrap(to).getLong();
        return end == version || (end == version + 1 && to.length == Long.BYTES) ? version : -1;
    }

    /** Returns this range and, if it has heads, the range of their value rows. */
    public List<RowRange> withValues() {
        return family == Family.META ? List.of(this, new RowRange(Family.VALUES, from, to)) : List.of(this);
    }
}
