package io.cairn.snapshot.rdb;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Builds a listpack (see {@link Listpack}). As in Redis, canonical decimal strings are stored as integers. A long listpack
 * consists of parts, and refers to its long strings, so that it is never copied as a whole.
 */
final class ListpackBuilder {
    private static final int HEADER = 6;
    private static final int UNKNOWN_COUNT = 0xFFFF;

    private static final int FIRST_BYTES = 1024;
    private static final int PART_BYTES = 64 << 10;

    private final BackLength backLength;
    private final List<byte[]> parts = new ArrayList<>(); // they precede the blob
    private byte[] blob = new byte[FIRST_BYTES];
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

    private void clear() {
        parts.clear();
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
        ensureCapacity(length < PART_BYTES ? length + 10 : 10);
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
        int dataBytes = at - from + length;
        if (length < PART_BYTES) {
            System.arraycopy(text, 0, blob, at, length);
            at += length;
        } else {
            endPart();
            parts.add(text);
        }
        putBackLength(dataBytes);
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
        if (at >= PART_BYTES) {
            endPart();
        }
        if (blob.length - at < bytes + 1) {
            blob = Arrays.copyOf(blob, Math.max(blob.length * 2, at + bytes + 1));
        }
    }

    private void endPart() {
        parts.add(Arrays.copyOf(blob, at));
        at = 0;
    }

    /** Ends the listpack, and returns its parts. */
    List<byte[]> finish() {
        blob[at++] = (byte) 0xFF;
        endPart();
        ByteBuffer.wrap(parts.getFirst())
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(length(parts))
                .putShort((short) Math.min(entries, UNKNOWN_COUNT));
        List<byte[]> all = List.copyOf(parts);
        clear();
        return all;
    }

    private static int length(List<byte[]> parts) {
        return Math.toIntExact(parts.stream().mapToLong(part -> part.length).sum());
    }

    /** Ends the listpack, and returns a copy of it. */
    byte[] build() {
        List<byte[]> all = finish();
        ByteBuffer whole = ByteBuffer.allocate(length(all));
        all.forEach(whole::put);
        return whole.array();
    }
}
