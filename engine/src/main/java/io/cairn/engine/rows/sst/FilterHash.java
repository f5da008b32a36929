package io.cairn.engine.rows.sst;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.HexFormat;

/**
 * The hash of the keys in an {@link SstFilter}. RocksDB uses a preview of XXH3, which differs from the final algorithm
 * that libraries provide. A wrong hash would hide keys, so a test compares every length with real files.
 *
 * <p>The algorithm mixes the key with a fixed secret, in one of six ways that the length selects, and then diffuses the
 * bits of the result.
 *
 * <p><i>Immutable.</i>
 */
public final class FilterHash {
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final byte[] SECRET = HexFormat.of()
            .parseHex("b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671f"
                    + "cb79e64eccc0e578825ad07dccff7221b8084674f743248ee03590e6813a264c"
                    + "3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8"
                    + "a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364"
                    + "eac5ac8334d3ebc3c581a0fffa1363eb170ddd51b7f0da49d316552629d4689e"
                    + "2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e");

    private static final long SHORT_PRIME = 0x9E3779B1L;
    private static final long PRIME_1 = 0x9E3779B185EBCA87L;
    private static final long PRIME_2 = 0xC2B2AE3D27D4EB4FL;
    private static final long PRIME_3 = 0x165667B19E3779F9L;
    private static final long[] INITIAL_LANES = {
        0xC2B2AE3DL, PRIME_1, PRIME_2, PRIME_3, 0x85EBCA77C2B2AE63L, 0x85EBCA77L, 0x27D4EB2F165667C5L, SHORT_PRIME
    };

    private static final int PAIR_BYTES = 2 * Long.BYTES;
    private static final int STRIPE_BYTES = 8 * Long.BYTES;
    private static final int STRIPES_PER_ROUND = 16;

    // The positions in the secret that the algorithm prescribes for single steps.
    private static final int LATER_PAIRS_AT = 3;
    private static final int MERGE_AT = 11;
    private static final int LAST_PAIR_AT = 119;
    private static final int LAST_STRIPE_AT = 121;
    private static final int SCRAMBLE_AT = 128;

    private FilterHash() {}

    /** Whether {@link #of} accepts a key of this length. */
    public static boolean accepts(int keyBytes) {
        return keyBytes > 0;
    }

    /** Returns the hash of a key. */
    public static long of(byte[] key) {
        int bytes = key.length;
        if (bytes <= PAIR_BYTES) {
            return diffuse(bytes > Long.BYTES ? twoWords(key) : bytes >= Integer.BYTES ? oneWord(key) : fewBytes(key));
        }
        return diffuse(bytes <= 128 ? pairsFromBothEnds(key) : bytes <= 240 ? pairsInOrder(key) : stripes(key));
    }

    /** Mixes 1 to 3 bytes. */
    private static long fewBytes(byte[] key) {
        int bytes = key.length;
        long packed = (key[0] & 0xFF) | (key[bytes / 2] & 0xFF) << 8 | (key[bytes - 1] & 0xFF) << 16 | bytes << 24;
        return (packed ^ halfWord(SECRET, 0)) * PRIME_1;
    }

    /** Mixes 4 to 8 bytes, whose two halves may overlap. */
    private static long oneWord(byte[] key) {
        long both = (halfWord(key, 0) | halfWord(key, key.length - Integer.BYTES) << Integer.SIZE) ^ word(SECRET, 0);
        long sum = key.length + (both ^ both >>> 51) * SHORT_PRIME;
        return (sum ^ sum >>> 47) * PRIME_2;
    }

    /** Mixes 9 to 16 bytes, whose two words may overlap. */
    private static long twoWords(byte[] key) {
        long first = word(key, 0) ^ word(SECRET, 0);
        long last = word(key, key.length - Long.BYTES) ^ word(SECRET, Long.BYTES);
        return key.length + first + last + foldedProduct(first, last);
    }

    /** Mixes 17 to 128 bytes, from both ends until they meet. */
    private static long pairsFromBothEnds(byte[] key) {
        long sum = key.length * PRIME_1;
        for (int at = 0; 2 * at < key.length; at += PAIR_BYTES) {
            sum += pair(key, at, 2 * at) + pair(key, key.length - PAIR_BYTES - at, 2 * at + PAIR_BYTES);
        }
        return sum;
    }

    /** Mixes 129 to 240 bytes. After the first 128, it diffuses the sum and uses the secret again. */
    private static long pairsInOrder(byte[] key) {
        long sum = key.length * PRIME_1;
        for (int at = 0; at < 128; at += PAIR_BYTES) {
            sum += pair(key, at, at);
        }
        sum = diffuse(sum) + pair(key, key.length - PAIR_BYTES, LAST_PAIR_AT);
        for (int at = 128; at + PAIR_BYTES <= key.length; at += PAIR_BYTES) {
            sum += pair(key, at, LATER_PAIRS_AT + at - 128);
        }
        return sum;
    }

    /** Mixes a longer key in eight lanes, one for each word of a stripe. The last stripe overlaps the one before it. */
    private static long stripes(byte[] key) {
        long[] lanes = INITIAL_LANES.clone();
        for (int stripe = 0; stripe < key.length / STRIPE_BYTES; stripe++) {
            int step = stripe % STRIPES_PER_ROUND;
            addStripe(lanes, key, stripe * STRIPE_BYTES, step * Long.BYTES);
            if (step == STRIPES_PER_ROUND - 1) {
                scramble(lanes);
            }
        }
        if (key.length % STRIPE_BYTES != 0) {
            addStripe(lanes, key, key.length - STRIPE_BYTES, LAST_STRIPE_AT);
        }
        long sum = key.length * PRIME_1;
        for (int lane = 0; lane < lanes.length; lane += 2) {
            sum += mix(lanes[lane], lanes[lane + 1], MERGE_AT + lane * Long.BYTES);
        }
        return sum;
    }

    private static void addStripe(long[] lanes, byte[] key, int at, int secretAt) {
        for (int lane = 0; lane < lanes.length; lane++) {
            long plain = word(key, at + lane * Long.BYTES);
            long masked = plain ^ word(SECRET, secretAt + lane * Long.BYTES);
            lanes[lane] += plain + (masked & 0xFFFFFFFFL) * (masked >>> Integer.SIZE);
        }
    }

    private static void scramble(long[] lanes) {
        for (int lane = 0; lane < lanes.length; lane++) {
            long shifted = lanes[lane] ^ lanes[lane] >>> 47;
            lanes[lane] = (shifted ^ word(SECRET, SCRAMBLE_AT + lane * Long.BYTES)) * SHORT_PRIME;
        }
    }

    private static long pair(byte[] key, int at, int secretAt) {
        return mix(word(key, at), word(key, at + Long.BYTES), secretAt);
    }

    private static long mix(long first, long second, int secretAt) {
        return foldedProduct(first ^ word(SECRET, secretAt), second ^ word(SECRET, secretAt + Long.BYTES));
    }

    /** The exclusive or of the two halves of the unsigned product. */
    private static long foldedProduct(long a, long b) {
        return a * b ^ (Math.multiplyHigh(a, b) + (a >> 63 & b) + (b >> 63 & a));
    }

    private static long diffuse(long sum) {
        long product = (sum ^ sum >>> 37) * PRIME_3;
        return product ^ product >>> Integer.SIZE;
    }

    private static long word(byte[] bytes, int at) {
        return (long) LONG.get(bytes, at);
    }

    private static long halfWord(byte[] bytes, int at) {
        return Integer.toUnsignedLong((int) INT.get(bytes, at));
    }
}
