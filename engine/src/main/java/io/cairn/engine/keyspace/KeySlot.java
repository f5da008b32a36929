package io.cairn.engine.keyspace;

import io.cairn.engine.entry.SlotRanges;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Computes a key's cluster hash slot from the CRC16 of its hash tag. The tag is the text between the first opening
 * brace and the next closing one. If it is missing or empty, the whole key is used.
 *
 * <p>The CRC is the XMODEM variant: polynomial 0x1021, initial value 0, no bit reflection. Every request needs it, so
 * it is computed eight bytes at a time.
 *
 * <p><i>Immutable.</i>
 */
public final class KeySlot {
    /** The number of hash slots. */
    public static final int COUNT = SlotRanges.SLOTS;

    private static final int POLYNOMIAL = 0x1021;
    private static final int AT_ONCE = 8;
    private static final int BYTES = 256;
    private static final long EACH_BYTE = 0x0101_0101_0101_0101L;
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    /** The CRC of each byte followed by zero to seven zero bytes. */
    private static final char[] TABLE = table();

    private KeySlot() {}

    private static char[] table() {
        char[] table = new char[AT_ONCE * BYTES];
        for (int first = 0; first < BYTES; first++) {
            int crc = first << 8;
            for (int bit = 0; bit < 8; bit++) {
                crc = (crc & 0x8000) == 0 ? crc << 1 : crc << 1 ^ POLYNOMIAL;
            }
            table[first] = (char) crc;
        }
        for (int at = BYTES; at < table.length; at++) {
            int before = table[at - BYTES];
            table[at] = (char) (before << 8 ^ table[before >>> 8]);
        }
        return table;
    }

    /** The slot of a key. */
    public static int of(byte[] key) {
        int open = find(key, '{', 0);
        int close = open < 0 ? -1 : find(key, '}', open + 1);
        return (close <= open + 1 ? crc(key, 0, key.length) : crc(key, open + 1, close)) & COUNT - 1;
    }

    /**
     * Returns whether the prefix contains a complete hash tag, which determines the slot of all keys with that prefix.
     */
    public static boolean isTagged(byte[] prefix) {
        int open = find(prefix, '{', 0);
        return open >= 0 && find(prefix, '}', open + 1) > open + 1;
    }

    private static int find(byte[] key, char wanted, int from) {
        int at = from;
        while (at + AT_ONCE <= key.length && !isIn((long) LONG.get(key, at), wanted)) {
            at += AT_ONCE;
        }
        for (; at < key.length; at++) {
            if (key[at] == wanted) {
                return at;
            }
        }
        return -1;
    }

    private static boolean isIn(long bytes, char wanted) {
        long others = bytes ^ EACH_BYTE * wanted; // matching bytes become 0
        return (others - EACH_BYTE & ~others & EACH_BYTE << 7) != 0;
    }

    private static int crc(byte[] key, int from, int to) {
        int crc = 0;
        int at = from;
        for (; at + AT_ONCE <= to; at += AT_ONCE) {
            long next = (long) LONG.get(key, at) ^ crc >>> 8 ^ (crc & 0xFF) << 8;
            crc = TABLE[7 * BYTES + (int) (next & 0xFF)]
                    ^ TABLE[6 * BYTES + (int) (next >>> 8 & 0xFF)]
                    ^ TABLE[5 * BYTES + (int) (next >>> 16 & 0xFF)]
                    ^ TABLE[4 * BYTES + (int) (next >>> 24 & 0xFF)]
                    ^ TABLE[3 * BYTES + (int) (next >>> 32 & 0xFF)]
                    ^ TABLE[2 * BYTES + (int) (next >>> 40 & 0xFF)]
                    ^ TABLE[BYTES + (int) (next >>> 48 & 0xFF)]
                    ^ TABLE[(int) (next >>> 56)];
        }
        for (; at < to; at++) {
            crc = (crc << 8 & 0xFFFF) ^ TABLE[crc >>> 8 ^ (key[at] & 0xFF)];
        }
        return crc;
    }
}
