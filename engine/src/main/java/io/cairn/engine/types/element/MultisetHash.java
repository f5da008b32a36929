package io.cairn.engine.types.element;

/**
 * An order-independent 64-bit hash of a multiset. It compares rows with their index in constant memory, although the two
 * are sorted differently: one side is added, the other is removed, and the result must be empty.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class MultisetHash {
    private static final long FNV_OFFSET = 0xCBF29CE484222325L;
    private static final long FNV_PRIME = 0x100000001B3L;

    private long sum;

    /** Adds an item that consists of a number and byte strings, {@code times} times. A negative count removes it. */
    public void add(long times, long number, byte[]... parts) {
        long hash = mix(FNV_OFFSET ^ number);
        for (byte[] part : parts) {
            for (byte b : part) {
                hash = (hash ^ (b & 0xFF)) * FNV_PRIME;
            }
            hash = mix(hash + part.length);
        }
        sum += times * hash;
    }

    /** Whether exactly the added items were removed. */
    public boolean isEmpty() {
        return sum == 0;
    }

    /** The finalizer of SplitMix64. */
    private static long mix(long value) {
        long mixed = (value ^ value >>> 30) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94D049BB133111EBL;
        return mixed ^ mixed >>> 31;
    }
}
