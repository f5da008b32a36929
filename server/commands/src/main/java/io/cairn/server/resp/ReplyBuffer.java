package io.cairn.server.resp;

import io.cairn.platform.heap.HeapLimit;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The output buffer of a connection: a sequence of byte chunks ({@link Chunk}).
 *
 * <p>Small replies are appended to the current chunk. A large string becomes a separate chunk without being copied.
 * Positions count the bytes written since the buffer was last empty.
 *
 * <p>The positions of replies to writes are tracked until the writes commit, so that {@link #failed} can replace them
 * with an error.
 *
 * <p><i>Confined to the thread that owns the connection's session.</i>
 */
public final class ReplyBuffer {
    /** The initial size of a chunk. Chunks of this size can be reused. */
    public static final int CHUNK_BYTES = 16 << 10;

    private static final int MAX_CHUNK_BYTES = 64 << 10;
    private static final int SHARED_BYTES = 16 << 10;
    private static final long COPIED_BYTES = HeapLimit.COPIED_OUTPUT.bytes();

    /** A shorter string takes less heap as a copy than as a chunk. */
    private static final int MIN_SHARED_BYTES = 96;

    private static final int LONG_BYTES = 20;
    private static final long[] NO_RANGES = new long[0];

    /** A chunk of output: a range of a byte array. */
    public record Chunk(byte[] bytes, int from, int to) {
        /** Number of bytes. */
        public int length() {
            return to - from;
        }
    }

    private byte[] bytes;
    private int size;
    private long before; // the number of bytes in done
    private @Nullable Queue<Chunk> done;
    private long[] uncommitted = NO_RANGES; // ranges of replies to uncommitted writes
    private int uncommittedCount;

    /** Creates an empty buffer with {@code first} as its current chunk. */
    public ReplyBuffer(byte[] first) {
        bytes = first;
    }

    /** Resets a drained buffer, with {@code next} as its current chunk. */
    public void reset(byte[] next) {
        bytes = next;
        size = 0;
        before = 0;
        done = null;
    }

    /** Bytes written since it was last empty. */
    public long position() {
        return before + size;
    }

    /** The current chunk if it is the only one, which is faster to send; otherwise null. */
    public byte @Nullable [] single() {
        return done == null ? bytes : null;
    }

    /** A copy of what was written, which must be small. */
    public byte[] written() {
        if (done != null) {
            throw new IllegalStateException("output spans more than one chunk");
        }
        return Arrays.copyOf(bytes, size);
    }

    /** Returns all chunks in order. The buffer must be {@link #reset} afterwards. */
    public Queue<Chunk> chunks() {
        Queue<Chunk> all = done == null ? new ArrayDeque<>() : done;
        if (size > 0) {
            all.add(new Chunk(bytes, 0, size));
        }
        done = null;
        return all;
    }

    /** Writes a byte. */
    public void put(char ascii) {
        reserve(1);
        bytes[size++] = (byte) ascii;
    }

    /** Writes bytes. */
    public void put(byte[] source) {
        put(source, 0, source.length);
    }

    /** Writes bytes. A large range is referenced instead of copied. */
    public void put(byte[] source, int from, int to) {
        int length = to - from;
        if (length >= SHARED_BYTES) {
            share(new Chunk(source, from, to));
            return;
        }
        reserve(length);
        System.arraycopy(source, from, bytes, size, length);
        size += length;
    }

    /**
     * Writes a string of a reply. A huge reply has reserved its strings only once, so most of them are referenced even
     * if they are short.
     */
    void putString(byte[] source, int from, int to) {
        if (before > COPIED_BYTES && to - from >= MIN_SHARED_BYTES) {
            share(new Chunk(source, from, to));
        } else {
            put(source, from, to);
        }
    }

    private void share(Chunk chunk) {
        seal();
        chunks0().add(chunk);
        before += chunk.length();
    }

    /** Writes CR and LF. */
    public void endLine() {
        reserve(2);
        bytes[size++] = '\r';
        bytes[size++] = '\n';
    }

    /** Writes a type byte, a number and the end of the line. */
    public void header(char type, long number) {
        reserve(LONG_BYTES + 3);
        bytes[size++] = (byte) type;
        if (number >= 0 && number < 10) {
            bytes[size++] = (byte) ('0' + number);
        } else {
            digits(number);
        }
        bytes[size++] = '\r';
        bytes[size++] = '\n';
    }

    private void digits(long number) {
        if (number == Long.MIN_VALUE) {
            for (char c : Long.toString(number).toCharArray()) {
                bytes[size++] = (byte) c;
            }
            return;
        }
        long rest = number;
        if (rest < 0) {
            bytes[size++] = '-';
            rest = -rest;
        }
        int count = 1;
        for (long bound = 10; count < 19 && rest >= bound; bound *= 10) {
            count++;
        }
        for (int index = size + count - 1; index >= size; index--) {
            bytes[index] = (byte) ('0' + rest % 10);
            rest /= 10;
        }
        size += count;
    }

    private void reserve(int more) {
        if (bytes.length - size >= more) {
            return;
        }
        if (size + more <= MAX_CHUNK_BYTES) {
            bytes = Arrays.copyOf(bytes, Math.min(MAX_CHUNK_BYTES, Math.max(bytes.length * 2, size + more)));
        } else {
            seal();
            bytes = new byte[MAX_CHUNK_BYTES];
        }
    }

    /** Finishes the current chunk and starts a new one. A short chunk is copied, so that it does not retain a long array. */
    private void seal() {
        if (size > 0) {
            boolean isShort = size < bytes.length / 2;
            chunks0().add(new Chunk(isShort ? Arrays.copyOf(bytes, size) : bytes, 0, size));
            before += size;
            bytes = isShort ? bytes : new byte[CHUNK_BYTES];
            size = 0;
        }
    }

    private Queue<Chunk> chunks0() {
        Queue<Chunk> all = done;
        if (all == null) {
            all = new ArrayDeque<>();
            done = all;
        }
        return all;
    }

    /** Moves the contents of another buffer to the end of this one. */
    public void append(ReplyBuffer other) {
        Queue<Chunk> chunks = other.chunks();
        for (Chunk chunk = chunks.poll(); chunk != null; chunk = chunks.poll()) {
            if (chunks.isEmpty()) {
                put(chunk.bytes(), chunk.from(), chunk.to());
            } else {
                share(chunk);
            }
        }
    }

    // ---- replies to writes

    /** Marks the bytes from {@code start} on as the reply to an uncommitted write. Returns whether it is the first. */
    public boolean uncommitted(long start) {
        long end = position();
        if (end == start) {
            return false;
        }
        if (uncommittedCount == uncommitted.length) {
            uncommitted = Arrays.copyOf(uncommitted, Math.max(32, uncommittedCount * 2));
        }
        uncommitted[uncommittedCount++] = start;
        uncommitted[uncommittedCount++] = end;
        return uncommittedCount == 2;
    }

    /** Confirms the replies after the writes have committed. */
    public void committed() {
        uncommittedCount = 0;
    }

    /** Replaces the reply to each uncommitted write with {@code error}, after the commit has failed. */
    public void failed(byte[] error) {
        int count = uncommittedCount;
        uncommittedCount = 0;
        replace(uncommitted, count, error);
    }

    /**
     * Replaces each of the given ranges, which are in ascending order, with {@code replacement}.
     *
     * @param ranges alternating start and end positions, {@code count} numbers in total
     */
    private void replace(long[] ranges, int count, byte[] replacement) {
        Queue<Chunk> old = chunks();
        reset(new byte[CHUNK_BYTES]);
        long position = 0;
        int range = 0;
        for (Chunk chunk : old) {
            int at = chunk.from();
            while (at < chunk.to()) {
                long rangeStart = range < count ? ranges[range] : Long.MAX_VALUE;
                if (position < rangeStart) {
                    int keep = (int) Math.min(chunk.to() - at, rangeStart - position);
                    putString(chunk.bytes(), at, at + keep);
                    at += keep;
                    position += keep;
                    continue;
                }
                if (position == rangeStart) {
                    put(replacement);
                }
                int drop = (int) Math.min(chunk.to() - at, ranges[range + 1] - position);
                at += drop;
                position += drop;
                if (position == ranges[range + 1]) {
                    range += 2;
                }
            }
        }
    }
}
