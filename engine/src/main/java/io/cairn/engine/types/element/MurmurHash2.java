package io.cairn.engine.types.element;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The hash functions of Redis's HyperLogLogs and Bloom filters.
 *
 * <p><i>Immutable.</i>
 */
public final class MurmurHash2 {
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long MULTIPLIER_64 = 0xC6A4_A793_5BD1_E995L;
    private static final int SHIFT_64 = 47;
    private static final int MULTIPLIER_32 = 0x5BD1_E995;

    private MurmurHash2() {}

    /** Returns MurmurHash64A. */
    public static long hash64(byte[] bytes, long seed) {
        long hash = seed ^ (bytes.length * MULTIPLIER_64);
        int whole = bytes.length & ~7;
        for (int at = 0; at < whole; at += Long.BYTES) {
            long word = (long) LONG.get(bytes, at) * MULTIPLIER_64;
            word ^= word >>> SHIFT_64;
            hash = (hash ^ (word * MULTIPLIER_64)) * MULTIPLIER_64;
        }
        if (whole < bytes.length) {
            hash = (hash ^ littleEndian(bytes, whole, bytes.length)) * MULTIPLIER_64;
        }
        hash ^= hash >>> SHIFT_64;
        hash *= MULTIPLIER_64;
        return hash ^ (hash >>> SHIFT_64);
    }

    /** Returns the 32-bit MurmurHash2. */
    public static int hash32(byte[] bytes, int seed) {
        int hash = seed ^ bytes.length;
        int whole = bytes.length & ~3;
        for (int at = 0; at < whole; at += Integer.BYTES) {
            int word = (int) littleEndian(bytes, at, at + Integer.BYTES) * MULTIPLIER_32;
            word ^= word >>> 24;
            hash = (hash * MULTIPLIER_32) ^ (word * MULTIPLIER_32);
        }
        if (whole < bytes.length) {
            hash = (hash ^ (int) littleEndian(bytes, whole, bytes.length)) * MULTIPLIER_32;
        }
        hash ^= hash >>> 13;
        hash *= MULTIPLIER_32;
        return hash ^ (hash >>> 15);
    }

    private static long littleEndian(byte[] bytes, int from, int to) {
        long value = 0;
        for (int at = to - 1; at >= from; at--) {
            value = (value << 8) | (bytes[at] & 0xFF);
        }
        return value;
    }
}
