package io.cairn.engine.types.bloom;

import org.jspecify.annotations.Nullable;

/**
 * The parameters and the item count of one fixed-size filter within a scalable one. Redis calls it a sub-filter.
 *
 * <p><i>Immutable.</i>
 *
 * @param capacity the number of items at which it is full
 * @param rate its false positive rate when it is full
 * @param hashes the number of bits that an item sets
 * @param bitsPerItem follows from the rate; it is kept as it was loaded, because Redis compares it with {@code hashes}
 * @param log2Bits if not 0, items use only the first 2^log2Bits bits, as in filters of early RedisBloom releases
 * @param bytes the length of its bitmap
 */
public record BloomLayer(
        long capacity, double rate, int hashes, double bitsPerItem, long bits, int log2Bits, long bytes, long items) {
    // Redis's constants, which are less precise than a double. Exact ones would give some layers another size.
    private static final double LN_2 = 0.693147180559945;
    private static final double LN_2_SQUARED = 0.480453013918201;

    /** More than any server has, and small enough that no sum of sizes or of item counts overflows. */
    private static final int MAX_LOG2_BITS = 50;

    private static final long MAX_BITS = 1L << MAX_LOG2_BITS;

    /** The smallest positive rate needs 1,075. */
    private static final int MAX_HASHES = 1_100;

    /** Returns an empty layer, or null if none can have these parameters. */
    static @Nullable BloomLayer create(long capacity, double rate, int options) {
        double bitsPerItem = -StrictMath.log(rate) / LN_2_SQUARED; // all nodes must compute the same size
        double needed = capacity * bitsPerItem;
        if (capacity < 1 || !(rate > 0 && rate < 1) || needed >= MAX_BITS / 2.0) {
            return null;
        }
        long actualCapacity = capacity;
        int log2Bits = 0;
        long bits;
        if ((options & BloomHeader.CAPACITY_IS_LOG2_BITS) != 0) {
            if (capacity > MAX_LOG2_BITS) {
                return null;
            }
            log2Bits = (int) capacity;
            bits = 1L << log2Bits;
            actualCapacity = (long) (bits / bitsPerItem);
        } else if ((options & BloomHeader.EXACT_SIZE) != 0) {
            bits = Math.max(1, (long) needed);
        } else {
            log2Bits = Math.max(0, Math.getExponent(needed) + 1);
            bits = 1L << log2Bits;
            actualCapacity += (long) (Math.floor(bits - needed) / bitsPerItem);
        }
        long bytes = (bits + Long.SIZE - 1) / Long.SIZE * Long.BYTES;
        return new BloomLayer(
                actualCapacity, rate, hashesFor(bitsPerItem), bitsPerItem, bytes * Byte.SIZE, log2Bits, bytes, 0);
    }

    private static int hashesFor(double bitsPerItem) {
        return (int) Math.ceil(LN_2 * bitsPerItem);
    }

    /** Returns whether the fields are consistent. Early releases did not round {@code bits} up to the bitmap's size. */
    boolean isValid() {
        return capacity >= 0
                && capacity <= MAX_BITS
                && items >= 0
                && items <= MAX_BITS
                && rate > 0
                && rate < 1
                && hashes > 0
                && hashes <= MAX_HASHES
                && hashes == hashesFor(bitsPerItem)
                && bits > 0
                && bytes > 0
                && bytes <= MAX_BITS / Byte.SIZE
                && bits <= bytes * Byte.SIZE
                && bits > bytes * Byte.SIZE - Long.SIZE
                && log2Bits >= 0
                && log2Bits <= MAX_LOG2_BITS
                && (1L << log2Bits) <= bits;
    }

    boolean isFull() {
        return items >= capacity;
    }

    BloomLayer withItems(long count) {
        return new BloomLayer(capacity, rate, hashes, bitsPerItem, bits, log2Bits, bytes, count);
    }

    /** Returns the position in this layer's bitmap of one of an item's bits. */
    long position(ItemHash item, int index) {
        return Long.remainderUnsigned(item.first() + index * item.step(), log2Bits > 0 ? 1L << log2Bits : bits);
    }
}
