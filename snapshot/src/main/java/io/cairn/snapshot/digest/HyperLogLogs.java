package io.cairn.snapshot.digest;

import java.util.Arrays;

/**
 * Expands sparse HyperLogLogs. Their encoding is part of the string value, and depends on each node's
 * {@code hll-sparse-max-bytes}.
 *
 * <pre>
 *   value  := "HYLL" encoding(1) header(11) registers
 *   dense  := 16384 registers of 6 bits, low bits first                       encoding 0
 *   sparse := runs: 00llllll and 01llllll llllllll of zeros, 1vvvvvll of v + 1     encoding 1; each has l + 1 registers
 * </pre>
 */
final class HyperLogLogs {
    private static final byte[] SPARSE_MAGIC = {'H', 'Y', 'L', 'L', 1};
    private static final int HEADER_BYTES = 16;
    private static final int REGISTERS = 1 << 14;
    private static final int REGISTER_BITS = 6;

    private HyperLogLogs() {}

    /** Returns the dense form of a valid sparse HyperLogLog, and any other string unchanged. */
    static byte[] dense(byte[] value) {
        int magic = SPARSE_MAGIC.length;
        if (value.length <= HEADER_BYTES || !Arrays.equals(value, 0, magic, SPARSE_MAGIC, 0, magic)) {
            return value;
        }
        byte[] dense = new byte[HEADER_BYTES + REGISTERS * REGISTER_BITS / Byte.SIZE];
        System.arraycopy(value, 0, dense, 0, HEADER_BYTES);
        dense[magic - 1] = 0;
        int register = 0;
        int at = HEADER_BYTES;
        while (at < value.length && register < REGISTERS) {
            int run = value[at++] & 0xFF;
            if (run >= 0x80) {
                for (int left = (run & 3) + 1; left > 0; left--) {
                    set(dense, register++, (run >>> 2 & 0x1F) + 1);
                }
            } else if (run < 0x40) {
                register += run + 1;
            } else if (at < value.length) {
                register += ((run & 0x3F) << 8 | (value[at++] & 0xFF)) + 1;
            }
        }
        return at == value.length && register == REGISTERS ? dense : value;
    }

    private static void set(byte[] dense, int register, int value) {
        int bit = register * REGISTER_BITS;
        int at = HEADER_BYTES + bit / Byte.SIZE;
        for (int bits = value << bit % Byte.SIZE; bits != 0 && at < dense.length; bits >>>= Byte.SIZE) {
            dense[at++] |= (byte) bits;
        }
    }
}
