package io.cairn.snapshot.rdb;

import java.io.IOException;
import java.io.InputStream;
import java.util.function.Function;

/**
 * Decompresses a long {@link Lzf} string as it is read, keeping only the window that back references can reach.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class LzfStream extends InputStream {
    private final InputStream compressed;
    private final Function<String, IOException> corrupt;
    private final long length;
    private final byte[] window = new byte[Lzf.MAX_DISTANCE];
    private long position;
    private int run; // bytes remaining in the current literal run or back reference
    private int distance; // of the back reference; 0 for literals

    /**
     * @param compressed the compressed bytes, ending where the string ends
     * @param corrupt creates an exception from a description of the problem
     */
    LzfStream(InputStream compressed, long length, Function<String, IOException> corrupt) {
        this.compressed = compressed;
        this.corrupt = corrupt;
        this.length = length;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] into, int offset, int maxBytes) throws IOException {
        if (position == length) {
            if (run > 0 || compressed.read() >= 0) {
                throw corrupt.apply("compressed string is longer than length=" + length);
            }
            return maxBytes == 0 ? 0 : -1;
        }
        int count = (int) Math.min(maxBytes, length - position);
        for (int i = offset; i < offset + count; i++) {
            if (run == 0) {
                control();
            }
            byte next = distance == 0 ? next() : window[(int) (position - distance) & window.length - 1];
            window[(int) position & window.length - 1] = next;
            into[i] = next;
            position++;
            run--;
        }
        return count;
    }

    private void control() throws IOException {
        int control = next() & 0xFF;
        if (control < Lzf.MAX_LITERALS) {
            run = control + 1;
            distance = 0;
            return;
        }
        int copy = control >>> 5;
        run = 2 + (copy < 7 ? copy : copy + (next() & 0xFF));
        distance = ((control & 0x1F) << 8 | (next() & 0xFF)) + 1;
        if (distance > position) {
            throw corrupt.apply("compressed string has a back reference before its start");
        }
    }

    private byte next() throws IOException {
        int next = compressed.read();
        if (next < 0) {
            throw corrupt.apply("compressed string is truncated");
        }
        return (byte) next;
    }
}
