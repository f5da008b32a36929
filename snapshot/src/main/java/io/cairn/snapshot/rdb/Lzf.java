package io.cairn.snapshot.rdb;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * Implements LZF, which RDB uses to compress long strings.
 *
 * <pre>
 *   stream    := ( literals | reference )*
 *   literals  := 000nnnnn byte{n+1}
 *   reference := lllddddd dddddddd             l = 1..6: copy l+2 bytes from d+1 bytes back
 *              | 111ddddd llllllll dddddddd    copy l+9 bytes from d+1 bytes back
 * </pre>
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class Lzf {
    static final int MAX_LITERALS = 32;
    static final int MAX_DISTANCE = 1 << 13;
    private static final int MAX_COPY = 264;
    private static final int MIN_COPY = 3;
    private static final int HASH_BITS = 13;
    private static final int BLOCK_BYTES = 128 << 10;

    /** The last position of each three-byte hash, plus {@link #base}. Entries below the base are from earlier calls. */
    private final int[] seen = new int[1 << HASH_BITS];

    private int base = 1;

    /**
     * Compresses {@code input} into the start of {@code output}. Returns the compressed length, or 0 if that would
     * exceed {@code limit}.
     */
    int compress(byte[] input, byte[] output, int limit) {
        if (base > Integer.MAX_VALUE - input.length - 1) {
            Arrays.fill(seen, 0);
            base = 1;
        }
        int length = compressFrom(base, input, output, Math.min(limit, output.length));
        base += input.length;
        return length;
    }

    /** Receives the first {@code count} bytes of an array that is then reused. */
    interface BlockOutput {
        void write(byte[] block, int count) throws IOException;
    }

    /**
     * Compresses {@code length} bytes in independent blocks, which together are one LZF stream. Returns the compressed
     * length, which may be greater.
     */
    long compress(InputStream input, int length, BlockOutput output) throws IOException {
        byte[] block = new byte[BLOCK_BYTES];
        byte[] compressed = new byte[BLOCK_BYTES + BLOCK_BYTES / MAX_LITERALS + 1]; // enough for only literals
        long total = 0;
        for (int left = length; left > 0; left -= block.length) {
            block = left < block.length ? new byte[left] : block;
            if (input.readNBytes(block, 0, block.length) < block.length) {
                throw new EOFException("string is shorter than its declared length");
            }
            int count = compress(block, compressed, compressed.length);
            output.write(compressed, count);
            total += count;
        }
        return total;
    }

    private int compressFrom(int start, byte[] input, byte[] output, int limit) {
        int in = 0;
        int out = 0;
        int literalsFrom = 0;
        int lastStart = input.length - MIN_COPY;
        while (in <= lastStart) {
            int slot = hash(input, in);
            int candidate = seen[slot] - start;
            seen[slot] = start + in;
            if (candidate < 0 || in - candidate > MAX_DISTANCE || !sameThree(input, candidate, in)) {
                in++;
                continue;
            }
            int copy = matchLength(input, candidate, in);
            out = literals(input, literalsFrom, in, output, out, limit);
            if (out < 0 || out + (copy < 9 ? 2 : 3) > limit) {
                return 0;
            }
            int distance = in - candidate - 1;
            if (copy < 9) {
                output[out++] = (byte) ((copy - 2) << 5 | distance >>> 8);
            } else {
                output[out++] = (byte) (7 << 5 | distance >>> 8);
                output[out++] = (byte) (copy - 9);
            }
            output[out++] = (byte) distance;
            int end = in + copy;
            // The last positions of a match are the most likely starts of the next one.
            for (int at = Math.max(in + 1, end - 2); at < end && at <= lastStart; at++) {
                seen[hash(input, at)] = start + at;
            }
            in = end;
            literalsFrom = in;
        }
        out = literals(input, literalsFrom, input.length, output, out, limit);
        return Math.max(out, 0);
    }

    private static int literals(byte[] input, int from, int to, byte[] output, int outputAt, int limit) {
        int out = outputAt;
        for (int at = from; at < to; ) {
            int run = Math.min(MAX_LITERALS, to - at);
            if (out + 1 + run > limit) {
                return -1;
            }
            output[out++] = (byte) (run - 1);
            System.arraycopy(input, at, output, out, run);
            out += run;
            at += run;
        }
        return out;
    }

    private static int hash(byte[] bytes, int at) {
        int three = (bytes[at] & 0xFF) << 16 | (bytes[at + 1] & 0xFF) << 8 | (bytes[at + 2] & 0xFF);
        return (three * 0x9E3779B1) >>> (32 - HASH_BITS);
    }

    private static boolean sameThree(byte[] bytes, int a, int b) {
        return bytes[a] == bytes[b] && bytes[a + 1] == bytes[b + 1] && bytes[a + 2] == bytes[b + 2];
    }

    private static int matchLength(byte[] bytes, int candidate, int at) {
        int maxLength = Math.min(MAX_COPY, bytes.length - at);
        int mismatch = Arrays.mismatch(bytes, candidate, candidate + maxLength, bytes, at, at + maxLength);
        return mismatch < 0 ? maxLength : mismatch;
    }

    /**
     * Decompresses into an array of exactly {@code length} bytes. The array is allocated only after the input is
     * verified to produce that length.
     */
    static byte[] decompress(byte[] input, long length) throws BadEncodingException {
        long actual = decompressedLength(input);
        if (actual != length || length > RdbSource.MAX_STRING) {
            throw new BadEncodingException("compressed string of " + actual + " bytes declares length=" + length);
        }

        byte[] output = new byte[(int) length];
        int out = 0;
        int in = 0;
        while (in < input.length) {
            int control = input[in++] & 0xFF;
            if (control < MAX_LITERALS) {
                System.arraycopy(input, in, output, out, control + 1);
                in += control + 1;
                out += control + 1;
                continue;
            }
            int copy = control >>> 5;
            if (copy == 7) {
                copy += input[in++] & 0xFF;
            }
            copy += 2;
            int from = out - ((control & 0x1F) << 8 | (input[in++] & 0xFF)) - 1;
            if (from < 0) {
                throw new BadEncodingException("compressed string has a back reference before its start");
            }
            repeat(output, from, out, copy);
            out += copy;
        }
        return output;
    }

    /** Copies forward, so that an overlapping copy repeats the bytes that it has just written. */
    private static void repeat(byte[] bytes, int from, int to, int count) {
        if (to - from >= count) {
            System.arraycopy(bytes, from, bytes, to, count);
            return;
        }
        for (int i = 0; i < count; i++) {
            bytes[to + i] = bytes[from + i];
        }
    }

    private static long decompressedLength(byte[] input) throws BadEncodingException {
        long length = 0;
        int in = 0;
        while (in < input.length) {
            int control = input[in++] & 0xFF;
            if (control < MAX_LITERALS) {
                length += control + 1;
                in += control + 1;
            } else if (control >>> 5 < 7) {
                length += (control >>> 5) + 2;
                in++;
            } else {
                length += in < input.length ? (input[in] & 0xFF) + 9 : 0;
                in += 2;
            }
        }
        if (in != input.length) {
            throw new BadEncodingException("compressed string is truncated");
        }
        return length;
    }
}
