package io.cairn.engine.keyspace.state;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The off-heap storage of an {@link AccessTable}: a hash table with buckets of eight slots and no overflow.
 *
 * <pre>
 *   slot  := fingerprint (the low 10 bits of the key's hash), state (6 bits); 0 if the slot is free
 *   state := whether the key has a TTL (1 bit), level (5 bits, at least 1)
 * </pre>
 *
 * <p>The high bits of the hash select the bucket. A full bucket forgets its key with the lowest level, so a table that
 * is too small still knows the hottest keys. Threads update slots without synchronization, and a race loses one update.
 *
 * <p><i>Thread-safe.</i>
 */
final class AccessSlots {
    static final int LEVEL_MASK = 0x1F;
    static final int EXPIRES = 0x20;
    static final int BUCKET_BYTES = 16;

    private static final int STATE_BITS = 6;
    private static final int STATE_MASK = (1 << STATE_BITS) - 1;
    private static final int SLOT_MASK = 0xFFFF;
    private static final long EACH_SLOT = 0x0001_0001_0001_0001L;
    private static final int COPY_BYTES = 64 << 10;

    private final ByteBuffer slots;
    private final int buckets;

    /** Allocates an empty table of at most the given size. */
    AccessSlots(int bytes) {
        buckets = bytes / BUCKET_BYTES;
        slots = ByteBuffer.allocateDirect(buckets * BUCKET_BYTES);
    }

    int bytes() {
        return slots.capacity();
    }

    private int bucket(int hash) {
        return (int) ((Integer.toUnsignedLong(hash) * buckets) >>> Integer.SIZE) * BUCKET_BYTES;
    }

    private static int fingerprint(int hash) {
        return hash << STATE_BITS & SLOT_MASK;
    }

    private static boolean matches(int slot, int hash) {
        return slot != 0 && (slot & ~STATE_MASK) == fingerprint(hash);
    }

    /** The state of a key, or 0 if it has no slot. */
    int get(int hash) {
        for (int at = bucket(hash), end = at + BUCKET_BYTES; at < end; at += Character.BYTES) {
            int slot = slots.getChar(at);
            if (matches(slot, hash)) {
                return slot & STATE_MASK;
            }
        }
        return 0;
    }

    /** Sets the state of a key, or frees its slot if the state is 0. */
    void put(int hash, int state) {
        int chosen = -1;
        int lowest = Integer.MAX_VALUE;
        for (int at = bucket(hash), end = at + BUCKET_BYTES; at < end; at += Character.BYTES) {
            int slot = slots.getChar(at);
            if (matches(slot, hash)) {
                chosen = at;
                break;
            }
            if (state != 0 && (slot & LEVEL_MASK) < lowest) {
                lowest = slot & LEVEL_MASK;
                chosen = at;
            }
        }
        if (chosen >= 0) {
            slots.putChar(chosen, (char) (state == 0 ? 0 : fingerprint(hash) | state));
        }
    }

    /** Decrements all levels above the given one, which must be at least 1, four slots at a time. */
    void lowerAbove(int level) {
        long addend = (LEVEL_MASK - level) * EACH_SLOT; // carries into the next bit if the slot's level is higher
        for (int at = 0; at < bytes(); at += Long.BYTES) {
            long word = slots.getLong(at);
            long higher = ((word & LEVEL_MASK * EACH_SLOT) + addend) >>> (STATE_BITS - 1) & EACH_SLOT;
            if (higher != 0) {
                slots.putLong(at, word - higher);
            }
        }
    }

    /**
     * Estimates the number of keys at each level from consecutive buckets.
     *
     * @param start a hash that selects the first bucket
     * @param flags the state bits that a key must have to be counted
     * @param wanted the number of keys that is enough for the sample
     */
    double[] histogram(int start, int flags, int wanted, int maxBuckets) {
        double[] keys = new double[LEVEL_MASK + 1];
        int seen = 0;
        for (int at = bucket(start), found = 0; found < wanted && seen < Math.min(buckets, maxBuckets); seen++) {
            for (int end = at + BUCKET_BYTES; at < end; at += Character.BYTES) {
                int slot = slots.getChar(at);
                if (slot != 0 && (slot & flags) == flags) {
                    keys[slot & LEVEL_MASK]++;
                    found++;
                }
            }
            at %= bytes();
        }
        for (int level = 0; level < keys.length; level++) {
            keys[level] *= (double) buckets / seen;
        }
        return keys;
    }

    void clear() {
        for (int at = 0; at < bytes(); at += Long.BYTES) {
            slots.putLong(at, 0);
        }
    }

    void writeTo(DataOutput out) throws IOException {
        byte[] part = new byte[COPY_BYTES];
        for (int at = 0; at < bytes(); at += part.length) {
            int length = Math.min(part.length, bytes() - at);
            slots.get(at, part, 0, length);
            out.write(part, 0, length);
        }
    }

    void readFrom(DataInput in) throws IOException {
        byte[] part = new byte[COPY_BYTES];
        for (int at = 0; at < bytes(); at += part.length) {
            int length = Math.min(part.length, bytes() - at);
            in.readFully(part, 0, length);
            slots.put(at, part, 0, length);
        }
    }
}
