package io.cairn.snapshot.rdb;

import java.util.Arrays;

/** Builds a listpack (see {@link Listpack}). As in Redis, canonical decimal strings are stored as integers. */
final class ListpackBuilder {
    private static final int HEADER = 6;
    private static final int UNKNOWN_COUNT = 0xFFFF;

    private final BackLength backLength;
    private byte[] blob = new byte[1024];
    private int at = HEADER;
    private int entries;
    private long nonPortableEntries;

    ListpackBuilder(BackLength backLength) {
        this.backLength = backLength;
    }

    /** The number of entries, in all listpacks so far, for which the forms of the back length differ. */
    long nonPortableEntries() {
        return nonPortableEntries;
    }

    /** Starts a new, empty listpack. */
    void clear() {
        at = HEADER;
        entries = 0;
    }

    void add(byte[] text) {
        long number = text.length <= 11 ? DecimalText.parse(text) : DecimalText.NONE;
        if (number != DecimalText.NONE) {
            add(number);
            return;
        }
        int length = text.length;
        ensureCapacity(length + 10);
        int from = at;
        if (length < 64) {
            blob[at++] = (byte) (0x80 | length);
        } else if (length < 4096) {
            blob[at++] = (byte) (0xE0 | length >>> 8);
            blob[at++] = (byte) length;
        } else {
            blob[at++] = (byte) 0xF0;
            putLittleEndian(length, 4);
        }
        System.arraycopy(text, 0, blob, at, length);
        at += length;
        putBackLength(at - from);
    }

    void add(long number) {
        ensureCapacity(10);
        int from = at;
        if (number >= 0 && number <= 127) {
            blob[at++] = (byte) number;
        } else if (number >= -4096 && number <= 4095) {
            blob[at++] = (byte) (0xC0 | (number >>> 8 & 0x1F));
            blob[at++] = (byte) number;
        } else {
            int width = width(number);
            blob[at++] = (byte) (width == 8 ? 0xF4 : 0xEF + width);
            putLittleEndian(number, width);
        }
        putBackLength(at - from);
    }

    private static int width(long number) {
        if (number == (short) number) {
            return 2;
        }
        if (number >= -(1 << 23) && number < 1 << 23) {
            return 3;
        }
        return number == (int) number ? 4 : 8;
    }

    private void putLittleEndian(long number, int bytes) {
        for (int i = 0; i < bytes; i++) {
            blob[at++] = (byte) (number >>> (8 * i));
        }
    }

    private void putBackLength(int dataBytes) {
        int bytes = backLength.bytes(dataBytes);
        nonPortableEntries += BackLength.differsFor(dataBytes) ? 1 : 0;
        for (int i = bytes - 1; i >= 0; i--) {
            blob[at++] = (byte) ((dataBytes >>> (7 * i) & 0x7F) | (i == bytes - 1 ? 0 : 0x80));
        }
        entries++;
    }

    private void ensureCapacity(int bytes) {
        if (blob.length - at < bytes + 1) {
            blob = Arrays.copyOf(blob, Math.max(blob.length * 2, at + bytes + 1));
        }
    }

    /** Returns a copy of the finished listpack. */
    byte[] build() {
        int end = at;
        blob[end] = (byte) 0xFF;
        at = 0;
        putLittleEndian(end + 1L, 4);
        putLittleEndian(Math.min(entries, UNKNOWN_COUNT), 2);
        at = end;
        return Arrays.copyOf(blob, end + 1);
    }
}
