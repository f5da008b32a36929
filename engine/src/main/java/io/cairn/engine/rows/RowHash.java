package io.cairn.engine.rows;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * The hash function for row keys. The saved key filter depends on it, so a change needs a new version of that file.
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
        return (int) (wide(namespace, key) >>> 32);
    }

    /** Returns a hash of 64 bits, whose upper half is {@link #of(int, byte[])}. */
    public static long wide(int namespace, byte[] key) {
        return wide(namespace, key, 0);
    }

    /** Like {@link #wide(int, byte[])}, for a {@link MetaKey}. */
    public static long wideOfMetaKey(byte[] full) {
        return wide(MetaKey.namespace(full), full, MetaKey.NAMESPACE_BYTES);
    }

    private static long wide(int namespace, byte[] key, int from) {
        long hash = (namespace + 1L) * MULTIPLIER ^ (key.length - from);
        int last = key.length - Long.BYTES;
        if (last < from) {
            long all = 0;
            for (int at = from; at < key.length; at++) {
                all = all << 8 | (key[at] & 0xFF);
            }
            return finalMix(hash ^ all);
        }
        for (int at = from; at < last; at += Long.BYTES) {
            hash = (hash ^ (long) LONG.get(key, at)) * MULTIPLIER;
            hash ^= hash >>> 32;
        }
        return finalMix(hash ^ (long) LONG.get(key, last)); // may overlap the previous word
    }

    private static long finalMix(long hash) {
        long mixed = hash * MULTIPLIER;
        return (mixed ^ mixed >>> 29) * 0xBF58476D1CE4E5B9L;
    }
}
