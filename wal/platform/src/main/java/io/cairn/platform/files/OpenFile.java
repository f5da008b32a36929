package io.cairn.platform.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/**
 * An open file in a {@link Directory}, with positional reads and writes.
 *
 * <p>Reads may run concurrently with a single writer. After a failed write, the file may contain any prefix of the
 * bytes.
 *
 * <p><i>Thread-safe.</i>
 */
public interface OpenFile extends Closeable {
    /** The name under which the file was opened. */
    String name();

    /** The file's length in bytes. */
    long size() throws IOException;

    /** Reads up to {@code dst.remaining()} bytes; returns -1 at or past the end of the file. */
    int read(ByteBuffer dst, long position) throws IOException;

    /** Writes all remaining bytes of {@code src}. */
    void write(ByteBuffer src, long position) throws IOException;

    /**
     * Writes all remaining bytes of {@code first}, then of {@code second}, as one gathering write where possible.
     */
    void write(ByteBuffer first, ByteBuffer second, long position) throws IOException;

    /** Truncates the file to {@code size} bytes; has no effect if it is not longer than that. */
    void truncate(long size) throws IOException;

    /** Makes the file's content and length durable. */
    void sync() throws IOException;

    /**
     * The underlying channel, for sendfile.
     *
     * @throws UnsupportedOperationException if the file is simulated
     */
    FileChannel channel();

    /** Reads until {@code dst} is full or the file ends; returns the number of bytes read. */
    default int readFully(ByteBuffer dst, long position) throws IOException {
        int total = 0;
        while (dst.hasRemaining()) {
            int n = read(dst, position + total);
            if (n < 0) {
                break;
            }
            total += n;
        }
        return total;
    }

    /** Copies the bytes [from, to) to the same offsets in {@code target}, which may be this file. */
    default void copyTo(OpenFile target, long from, long to) throws IOException {
        ByteBuffer chunk = ByteBuffer.allocate((int) Math.min(1 << 20, to - from));
        for (long at = from; at < to; at += chunk.limit()) {
            chunk.clear().limit((int) Math.min(chunk.capacity(), to - at));
            if (readFully(chunk, at) < chunk.limit()) {
                throw new IOException(name() + " was truncated while it was being read");
            }
            target.write(chunk.flip(), at);
        }
    }
}
