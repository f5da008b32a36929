package io.cairn.engine.rows;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The hash function for row keys in memory. Hashes are never persisted.
 *
 * <p><i>Immutable.</i>
 */
public final class RowHash {
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private RowHash() {}

    /** Hashes a key. All bits of the result are well mixed. */
    public static int of(byte[] key) {
        return of(0, key);
    }

    /** Hashes a key within a namespace. */
    public static int of(int namespace, byte[] key) {
        long hash = (namespace + 1L) * MULTIPLIER ^ key.length;
        int last = key.length - Long.BYTES;
        if (last < 0) {
            long all = 0;
            for (byte each : key) {
                all = all << 8 | (each & 0xFF);
            }
            return finalMix(hash ^ all);
        }
        for (int at = 0; at < last; at += Long.BYTES) {
            hash = (hash ^ (long) LONG.get(key, at)) * MULTIPLIER;
            hash ^= hash >>> 32;
        }
        return finalMix(hash ^ (long) LONG.get(key, last)); // may overlap the previous word
    }

    private static int finalMix(long hash) {
        long mixed = hash * MULTIPLIER;
        return (int) (((mixed ^ mixed >>> 29) * 0xBF58476D1CE4E5B9L) >>> 32);
    }
}
