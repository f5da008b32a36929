package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.RowCursor;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The cached ranges of one collection in a {@link RangeCache}, sorted and non-overlapping.
 *
 * <p>The data needed for searching is kept in parallel arrays, so that a search or a random sample dereferences one
 * range instead of a dozen. The arrays have spare capacity at both ends, because a queue adds and removes ranges there.
 *
 * <p><i>Guarded by its shard's lock.</i>
 */
final class CollectionRanges {
    private static final int INITIAL = 4;
    private static final int TRIES = 1 << 8;
    private static final int ROW_OVERHEAD_BYTES = 16;
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final long version;
    private @Nullable CachedRange[] list = new CachedRange[INITIAL];

    /** The first eight bytes after the version of each range's start key. */
    private long[] heads = new long[INITIAL];

    /** The number of rows in each range. */
    private short[] sizes = new short[INITIAL];

    /** The position of the first range in the arrays. */
    private int first;

    private int size;
    private int joints;
    private int found;
    private byte[] gap = RowBlock.NO_KEY;

    private int unused; // keeps the touches from being optimized away

    /** The start, end and row limit of the last read from the underlying store. */
    byte[] readFrom = RowBlock.NO_KEY;

    byte[] readTo = RowBlock.NO_KEY;
    int readRows;

    /** Creates an empty set of ranges for the collection whose row keys start with {@code version}. */
    CollectionRanges(long version) {
        this.version = version;
    }

    boolean isEmpty() {
        return size == 0;
    }

    Iterable<CachedRange> all() {
        return Arrays.asList(list).subList(first, first + size);
    }

    // ---- searches

    /** The index of the last range that starts at or before a key, or -1 if there is none. */
    private int floor(byte[] key) {
        long head = head(key);
        int low = 0;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = Long.compareUnsigned(heads[first + middle], head);
            if (order < 0 || (order == 0 && Arrays.compareUnsigned(at(middle).from, key) <= 0)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        found = low - 1;
        return found;
    }

    /**
     * A sort key that orders like the key, except for ties. The collection's end key has another version and sorts
     * last.
     */
    private long head(byte[] key) {
        if ((long) LONG.get(key, 0) != version) {
            return -1;
        }
        return (long) LONG.get(key.length < 2 * Long.BYTES ? Arrays.copyOf(key, 2 * Long.BYTES) : key, Long.BYTES);
    }

    private CachedRange at(int index) {
        return Objects.requireNonNull(list[first + index]);
    }

    private @Nullable CachedRange orNull(int index) {
        return index < 0 || index >= size ? null : at(index);
    }

    private boolean starts(int index, byte[] key) {
        return index >= 0 && index < size && Arrays.equals(at(index).from, key);
    }

    /** The range that contains a key, or null. */
    @Nullable
    CachedRange at(byte[] key) {
        int index = floor(key);
        CachedRange last = orNull(index);
        // With no gaps, the range's end need not be read.
        boolean reachesToNext = joints == size - 1 && index < size - 1;
        return last == null || (!reachesToNext && Arrays.compareUnsigned(key, last.to) >= 0) ? null : last;
    }

    /** The first range that starts at or after a key. */
    @Nullable
    CachedRange from(byte[] key) {
        int last = floor(key);
        return orNull(starts(last, key) ? last : last + 1);
    }

    /** The first range that starts after a key. */
    @Nullable
    CachedRange above(byte[] key) {
        return orNull(floor(key) + 1);
    }

    /** The last range that starts before a key. */
    @Nullable
    CachedRange below(byte[] key) {
        int last = floor(key);
        return orNull(starts(last, key) ? last - 1 : last);
    }

    // ---- changes

    void add(CachedRange range) {
        int index = floor(range.from) + 1;
        boolean isLow = index < size / 2;
        if (isLow ? first == 0 : first + size == list.length) {
            reallocate();
        }
        if (isLow) {
            shift(0, index, -1);
            first--;
        } else {
            shift(index, size, 1);
        }
        size++;
        list[first + index] = range;
        heads[first + index] = head(range.from);
        sizes[first + index] = (short) range.rows.size();
        joints += joints(index);
    }

    void remove(CachedRange range) {
        int index = index(range);
        joints -= joints(index);
        // A stale reference would keep rows reachable after their eviction.
        if (index < size / 2) {
            shift(0, index, 1);
            list[first++] = null;
        } else {
            shift(index + 1, size, -1);
            list[first + size - 1] = null;
        }
        size--;
    }

    /** Shifts the ranges from index {@code from} to {@code to} (exclusive) within the arrays. */
    private void shift(int from, int to, int by) {
        System.arraycopy(list, first + from, list, first + from + by, to - from);
        System.arraycopy(heads, first + from, heads, first + from + by, to - from);
        System.arraycopy(sizes, first + from, sizes, first + from + by, to - from);
    }

    /** Moves the ranges to the middle of new arrays. */
    private void reallocate() {
        int spare = size / 2 + 1;
        @Nullable CachedRange[] newList = new CachedRange[size + 2 * spare];
        long[] newHeads = new long[newList.length];
        short[] newSizes = new short[newList.length];
        System.arraycopy(list, first, newList, spare, size);
        System.arraycopy(heads, first, newHeads, spare, size);
        System.arraycopy(sizes, first, newSizes, spare, size);
        list = newList;
        heads = newHeads;
        sizes = newSizes;
        first = spare;
    }

    private int index(CachedRange range) {
        return orNull(found) == range ? found : floor(range.from);
    }

    /** Records that a range's row count has changed. */
    void resized(CachedRange range) {
        sizes[first + index(range)] = (short) range.rows.size();
    }

    /** The number of neighbors that a range is adjacent to, from 0 to 2. */
    private int joints(int index) {
        return (index > 0 && starts(index, at(index - 1).to) ? 1 : 0) + (starts(index + 1, at(index).to) ? 1 : 0);
    }

    // ---- the entire collection

    /** Whether the cached ranges cover exactly the keys from {@code from} to {@code to}, without gaps. */
    boolean isAll(byte[] from, byte[] to) {
        return size > 0 && joints == size - 1 && starts(0, from) && Arrays.equals(at(size - 1).to, to);
    }

    /**
     * Returns a key in the given range that no cached range covers. Successive calls cycle through the gaps in order,
     * and return null once at the end of each cycle.
     */
    byte @Nullable [] gap(byte[] from, byte[] to) {
        byte[] key = Arrays.compareUnsigned(gap, from) < 0 ? from : gap;
        for (CachedRange at = at(key); at != null; at = at(key)) {
            key = at.to;
        }
        boolean isEnd = Arrays.compareUnsigned(key, to) >= 0;
        gap = isEnd ? from : key;
        return isEnd ? null : key;
    }

    /** The approximate heap size of one row. */
    long rowBytes() {
        RowBlock one = at(0).rows;
        return ROW_OVERHEAD_BYTES + (long) one.bytes() / Math.max(1, one.size());
    }

    /**
     * Samples rows uniformly by rejection sampling; returns none if many tries fail. The rows are touched together,
     * so that their cache misses overlap.
     */
    List<RowCursor.Pick> random(int wanted, RandomGenerator random) {
        int[] indexes = new int[wanted];
        int[] rows = new int[wanted];
        int drawn = 0;
        for (int tries = wanted * TRIES; drawn < wanted && tries > 0; tries--) {
            indexes[drawn] = random.nextInt(size);
            rows[drawn] = random.nextInt(RangeShard.MAX_ROWS);
            drawn += rows[drawn] < sizes[first + indexes[drawn]] ? 1 : 0;
        }
        for (int i = 0; i < drawn; i++) {
            unused += at(indexes[i]).rows.size();
        }
        for (int i = 0; i < drawn; i++) {
            unused += at(indexes[i]).rows.touch(rows[i]);
        }
        List<RowCursor.Pick> picks = new ArrayList<>(drawn);
        for (int i = 0; i < drawn; i++) {
            CachedRange range = at(indexes[i]);
            RangeShard.used(range);
            picks.add(new RowCursor.Pick(1, range.rows.key(rows[i]), range.rows.value(rows[i])));
        }
        return picks;
    }
}
