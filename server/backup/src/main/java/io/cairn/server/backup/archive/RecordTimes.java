package io.cairn.server.backup.archive;

import io.cairn.wal.RecordClock;
import io.cairn.wal.Wal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;

/**
 * The end offset and timestamp of each record in a {@link LogPart}.
 *
 * <pre>
 *   times = (length:varint elapsed:varint)*   ; milliseconds since the preceding record
 *                                             ; (the first: since 1970), zigzag-encoded
 * </pre>
 *
 * <p><i>Immutable.</i>
 */
public final class RecordTimes {
    private final long[] ends;
    private final long[] millis;

    private RecordTimes(long[] ends, long[] millis) {
        this.ends = ends;
        this.millis = millis;
    }

    /** Reads the records of a WAL between two offsets. The second one may lie within a record. */
    static RecordTimes of(Wal wal, long from, long to) throws IOException {
        long[] ends = new long[64];
        long[] millis = new long[64];
        int count = 0;
        try (RecordClock clock = wal.clock()) {
            for (long position = from; position < to; position = ends[count - 1]) {
                if (count == ends.length) {
                    ends = Arrays.copyOf(ends, 2 * count);
                    millis = Arrays.copyOf(millis, 2 * count);
                }
                millis[count] = clock.millisAt(position + 1);
                ends[count] = Math.min(clock.recordEnd(), to);
                count++;
            }
        }
        return new RecordTimes(Arrays.copyOf(ends, count), Arrays.copyOf(millis, count));
    }

    long first() {
        return millis[0];
    }

    /** The latest timestamp, which is that of the last record unless the clock was set back. */
    long last() {
        return Arrays.stream(millis).max().orElse(0);
    }

    /** The timestamp of the record that contains the byte before an offset. */
    public long at(long position) {
        int index = Arrays.binarySearch(ends, position);
        return millis[Math.min(index < 0 ? -index - 1 : index, millis.length - 1)];
    }

    /** The end of the record that contains the byte after an offset, or -1 if there is none. */
    public long endAfter(long position) {
        int index = Arrays.binarySearch(ends, position + 1);
        index = index < 0 ? -index - 1 : index;
        return index < ends.length ? ends[index] : -1;
    }

    /** The start of the first record after an offset that was written after a time, or -1. */
    public long after(long position, long time) {
        long begin = position;
        for (int i = 0; i < ends.length; i++) {
            if (ends[i] > position) { // earlier records can have later timestamps if the clock was set back
                if (millis[i] > time) {
                    return begin;
                }
                begin = ends[i];
            }
        }
        return -1;
    }

    /** The end of the last record that was written up to a time, or -1. */
    public long lastUpTo(long time) {
        for (int i = ends.length - 1; i >= 0; i--) {
            if (millis[i] <= time) {
                return ends[i];
            }
        }
        return -1;
    }

    // ---- encoding

    byte[] encode(long from) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(4 * ends.length);
        long position = from;
        long time = 0;
        for (int i = 0; i < ends.length; i++) {
            write(bytes, ends[i] - position);
            long elapsed = millis[i] - time;
            write(bytes, elapsed << 1 ^ elapsed >> 63);
            position = ends[i];
            time = millis[i];
        }
        return bytes.toByteArray();
    }

    private static void write(ByteArrayOutputStream to, long number) {
        long rest = number;
        while ((rest & ~0x7FL) != 0) {
            to.write((int) ((rest & 0x7F) | 0x80));
            rest >>>= 7;
        }
        to.write((int) rest);
    }

    static byte[] pack(byte[] bytes) {
        return LZ4Factory.fastestInstance().fastCompressor().compress(bytes);
    }

    /** Reverses {@link #pack} and {@link #encode}. */
    static RecordTimes unpack(byte[] packed, int length, long from) throws IOException {
        byte[] bytes = new byte[length];
        try {
            if (LZ4Factory.fastestInstance().safeDecompressor().decompress(packed, 0, packed.length, bytes, 0)
                    != length) {
                throw new IOException("record times are incomplete");
            }
        } catch (LZ4Exception e) {
            throw new IOException("record times cannot be decompressed", e);
        }
        long[] ends = new long[length / 2];
        long[] millis = new long[length / 2];
        int count = 0;
        int[] at = {0};
        long position = from;
        long time = 0;
        while (at[0] < length) {
            position += read(bytes, at);
            long elapsed = read(bytes, at);
            time += elapsed >>> 1 ^ -(elapsed & 1);
            ends[count] = position;
            millis[count] = time;
            count++;
        }
        return new RecordTimes(Arrays.copyOf(ends, count), Arrays.copyOf(millis, count));
    }

    private static long read(byte[] bytes, int[] at) throws IOException {
        long number = 0;
        for (int shift = 0; shift < 64 && at[0] < bytes.length; shift += 7) {
            byte next = bytes[at[0]++];
            number |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return number;
            }
        }
        throw new IOException("record times are truncated");
    }
}
