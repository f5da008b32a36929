package io.cairn.engine.rows.sst;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.HexFormat;

/**
 * The hash of the keys in an {@link SstFilter}. RocksDB uses a preview of XXH3, which differs from the final algorithm
 * that libraries provide. A wrong hash would hide keys, so a test compares every length with real files.
 *
 * <p><i>Immutable.</i>
 */
public final class FilterHash {
    private static final int MIN_KEY_BYTES = 4;
    private static final int MAX_KEY_BYTES = 128;
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final byte[] SECRET = HexFormat.of()
            .parseHex("b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f"
                    + "cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c"
                    + "3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8"
                    + "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364");

    private FilterHash() {}

    /** Whether {@link #of} accepts a key of this length. */
    public static boolean accepts(int keyBytes) {
        return keyBytes >= MIN_KEY_BYTES && keyBytes <= MAX_KEY_BYTES;
    }

    /** Returns the hash of a key. */
    public static long of(byte[] key) {
        int bytes = key.length;
        long sum = bytes;
        if (bytes <= 8) {
            long first = (int) INT.get(key, 0) & 0xFFFFFFFFL;
            long both = (first | (long) (int) INT.get(key, bytes - 4) << Integer.SIZE) ^ word(SECRET, 0);
            sum += (both ^ both >>> 51) * 0x9E3779B1L;
            sum = (sum ^ sum >>> 47) * 0xC2B2AE3D27D4EB4FL;
        } else if (bytes <= 16) {
            long first = word(key, 0) ^ word(SECRET, 0);
            long last = word(key, bytes - 8) ^ word(SECRET, 8);
            sum += first + last + foldedProduct(first, last);
        } else {
            sum *= 0x9E3779B185EBCA87L;
            for (int at = 0; 2 * at < bytes; at += 16) {
                sum += stripe(key, at, 2 * at) + stripe(key, bytes - 16 - at, 2 * at + 16);
            }
        }
        sum = (sum ^ sum >>> 37) * 0x165667B19E3779F9L;
        return sum ^ sum >>> Integer.SIZE;
    }

    private static long stripe(byte[] key, int at, int secretAt) {
        return foldedProduct(word(key, at) ^ word(SECRET, secretAt), word(key, at + 8) ^ word(SECRET, secretAt + 8));
    }

    /** The exclusive or of the two halves of the unsigned product. */
    private static long foldedProduct(long a, long b) {
        return a * b ^ (Math.multiplyHigh(a, b) + (a >> 63 & b) + (b >> 63 & a));
    }

    private static long word(byte[] bytes, int at) {
        return (long) LONG.get(bytes, at);
    }
}
