package io.cairn.server.persistence;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;

/**
 * Detects repeated keys by a 64-bit hash. It may mistake a new key for a repeated one, but never the reverse.
 *
 * <p><i>Confined to the loading thread.</i>
 */
final class DistinctKeys {
    private static final int FIRST_SLOTS = 1 << 16;
    private static final long FACTOR = 0x9E3779B97F4A7C15L;

    private final Hasher64 hasher = Hashing.xxh3_64();
    private final long bytesMax;
    private long[] slots = new long[FIRST_SLOTS]; // 0 marks a free slot.
    private int used;

    /**
     * @param bytesMax the memory limit, beyond which no key is reported as new
     */
    DistinctKeys(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Adds a key. Returns false if it may have been added before, or if the table is full. */
    boolean add(int db, byte[] key) {
        long hash = hasher.hashBytesToLong(key) ^ db * FACTOR;
        if (hash == 0 || (used >= slots.length / 4 * 3 && !grow())) {
            return false;
        }
        return insert(hash);
    }

    private boolean insert(long hash) {
        int mask = slots.length - 1;
        int at = (int) hash & mask;
        while (slots[at] != 0) {
            if (slots[at] == hash) {
                return false;
            }
            at = at + 1 & mask;
        }
        slots[at] = hash;
        used++;
        return true;
    }

    private boolean grow() {
        if (slots.length >= 1 << 30 || 2L * Long.BYTES * slots.length > bytesMax) {
            return false;
        }
        long[] old = slots;
        slots = new long[2 * old.length];
        used = 0;
        for (long hash : old) {
            if (hash != 0) {
                insert(hash);
            }
        }
        return true;
    }
}
