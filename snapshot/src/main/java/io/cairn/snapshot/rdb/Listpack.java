package io.cairn.snapshot.rdb;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Decodes a listpack, the blob of small strings and integers that Redis has written since 7.0.
 *
 * <pre>
 *   listpack := total count entry* FF         total: 4 bytes, of the whole blob; count: 2 bytes, FFFF = unknown
 *   entry    := data back                     back: length of data, 7 bits a byte, high bits first, all but the first
 *                                             byte with the high bit set
 *   data     := 0nnnnnnn                      number 0 to 127
 *             | 10llllll byte{l}              string
 *             | 110nnnnn nnnnnnnn             number of 13 bits, signed, high bits first
 *             | 1110llll llllllll byte{l}     string, length high bits first
 *             | F0 length byte{length}        string, length of 4 bytes
 *             | F1 2 bytes | F2 3 bytes | F3 4 bytes | F4 8 bytes     number, signed
 * </pre>
 *
 * <p>Numbers are little-endian unless noted otherwise. Both forms of the {@link BackLength} are accepted.
 */
final class Listpack implements Elements {
    private static final int HEADER = 6;
    private static final int END = 0xFF;
    private static final int UNKNOWN_COUNT = 0xFFFF;

    private final byte[] blob;
    private final int count;
    private int at = HEADER;
    private int read;
    private boolean isPortable = true;

    Listpack(byte[] blob) throws BadEncodingException {
        if (blob.length < HEADER + 1
                || LittleEndian.unsigned(blob, 0, 4) != blob.length
                || (blob[blob.length - 1] & 0xFF) != END) {
            throw new BadEncodingException("listpack of " + blob.length + " bytes has an invalid header or terminator");
        }
        this.blob = blob;
        this.count = checkedCount();
    }

    private int checkedCount() throws BadEncodingException {
        int end = blob.length - 1;
        int entries = 0;
        int index = HEADER;
        while (index < end) {
            long size = dataBytes(index, end);
            long back = index + size;
            long next = back < end ? back + backBytes((int) back, size) : Long.MAX_VALUE;
            if (next > end || !hasBackLength((int) back, size)) {
                throw new BadEncodingException("listpack entry " + entries + " has an invalid length");
            }
            isPortable &= !BackLength.differsFor(size);
            index = (int) next;
            entries++;
        }
        long stated = LittleEndian.unsigned(blob, 4, 2);
        if (stated != UNKNOWN_COUNT && stated != entries) {
            throw new BadEncodingException("listpack of " + entries + " entries declares count=" + stated);
        }
        return entries;
    }

    /** The length of an entry's data including its encoding header, whose first byte must be before {@code end}. */
    private long dataBytes(int index, int end) throws BadEncodingException {
        int first = blob[index] & 0xFF;
        if (first < 0x80) {
            return 1;
        }
        if (first < 0xC0) {
            return 1L + (first & 0x3F);
        }
        if (first < 0xE0) {
            return 2;
        }
        int head = first < 0xF0 ? 2 : 5;
        if (first <= 0xF0) {
            if (index + head > end) {
                throw new BadEncodingException("listpack entry is truncated");
            }
            return head + stringLength(index, first);
        }
        return switch (first) {
            case 0xF1 -> 3;
            case 0xF2 -> 4;
            case 0xF3 -> 5;
            case 0xF4 -> 9;
            default -> throw new BadEncodingException("listpack entry begins with byte " + first);
        };
    }

    private long stringLength(int index, int first) {
        return first == 0xF0
                ? LittleEndian.unsigned(blob, index + 1, 4)
                : (first & 0x0F) << 8 | (blob[index + 1] & 0xFF);
    }

    /** The size of the back length at an index, in whichever form it is written. */
    private int backBytes(int index, long dataBytes) {
        return (blob[index] == 0 ? BackLength.LONG : BackLength.SHORT).bytes(dataBytes);
    }

    /** Whether every release of Redis and Valkey reads this listpack; see {@link BackLength}. */
    boolean isPortable() {
        return isPortable;
    }

    private boolean hasBackLength(int index, long dataBytes) {
        int bytes = backBytes(index, dataBytes);
        for (int i = 0; i < bytes; i++) {
            long digit = (dataBytes >>> (7 * (bytes - 1 - i)) & 0x7F) | (i == 0 ? 0 : 0x80);
            if ((blob[index + i] & 0xFF) != digit) {
                return false;
            }
        }
        return true;
    }

    @Override
    public int blobBytes() {
        return blob.length;
    }

    @Override
    public int count() {
        return count;
    }

    /** The number of unread elements. */
    int left() {
        return count - read;
    }

    /** Like {@link #next}, but throws if no element is left. */
    byte[] nextElement() throws BadEncodingException {
        requireOne();
        return next();
    }

    /** The next element as a number. */
    long nextNumber() throws BadEncodingException {
        requireOne();
        byte[] text = next();
        try {
            return Long.parseLong(new String(text, StandardCharsets.ISO_8859_1));
        } catch (NumberFormatException e) {
            throw new BadEncodingException("listpack has a string where a number is expected");
        }
    }

    private void requireOne() throws BadEncodingException {
        if (read == count) {
            throw new BadEncodingException("listpack ends within an entry");
        }
    }

    @Override
    public byte[] next() {
        read++;
        int first = blob[at] & 0xFF;
        if (first < 0x80) {
            return number(first, 1);
        }
        if (first < 0xC0) {
            return string(1, first & 0x3F);
        }
        if (first < 0xE0) {
            int bits = (first & 0x1F) << 8 | (blob[at + 1] & 0xFF);
            return number(bits << 19 >> 19, 2);
        }
        if (first <= 0xF0) {
            return string(first == 0xF0 ? 5 : 2, (int) stringLength(at, first));
        }
        int width = first == 0xF4 ? 8 : first - 0xEF;
        return number(LittleEndian.signed(blob, at + 1, width), 1 + width);
    }

    private byte[] number(long value, int dataBytes) {
        at += dataBytes + backBytes(at + dataBytes, dataBytes);
        return DecimalText.text(value);
    }

    private byte[] string(int head, int length) {
        byte[] text = Arrays.copyOfRange(blob, at + head, at + head + length);
        at += head + length + backBytes(at + head + length, head + length);
        return text;
    }
}
