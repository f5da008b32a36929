package io.cairn.engine.rows.sst;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/**
 * The keys that the range tombstones of one file cover, whatever their sequence numbers.
 *
 * <p><i>Immutable.</i>
 */
public final class DeletedRanges {
    static final DeletedRanges NONE = new DeletedRanges();

    private static final BinaryOperator<byte[]> LATER = BinaryOperator.maxBy(Arrays::compareUnsigned);

    /** The exclusive end of each range by its start. No two of them overlap. */
    private final NavigableMap<byte[], byte[]> ends = new TreeMap<>(Arrays::compareUnsigned);

    private DeletedRanges() {}

    /** Merges ranges, each of which has its start as the key and its end as the value. */
    static DeletedRanges of(List<Map.Entry<byte[], byte[]>> tombstones) {
        NavigableMap<byte[], byte[]> sorted = new TreeMap<>(Arrays::compareUnsigned);
        for (Map.Entry<byte[], byte[]> tombstone : tombstones) {
            sorted.merge(tombstone.getKey(), tombstone.getValue(), LATER);
        }
        DeletedRanges merged = new DeletedRanges();
        sorted.forEach((from, to) -> {
            Map.Entry<byte[], byte[]> last = merged.ends.lastEntry();
            boolean continues = last != null && Arrays.compareUnsigned(from, last.getValue()) <= 0;
            merged.ends.merge(continues ? merged.ends.lastKey() : from, to, LATER);
        });
        return merged;
    }

    /** Whether a tombstone covers the key. */
    public boolean contains(byte[] key) {
        Map.Entry<byte[], byte[]> range = ends.floorEntry(key);
        return range != null && Arrays.compareUnsigned(key, range.getValue()) < 0;
    }
}
