package io.cairn.replication.replica;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A queue of bytes on disk, which holds the replication stream until the snapshot that precedes it is installed.
 *
 * <p>The files are unlinked when they are opened, so a crash leaves nothing behind, and each is released as soon as it has
 * been read. They grow with the queue up to 256 MiB, so a long queue takes four descriptors per GiB.
 *
 * <p><i>Confined to the link thread</i>, except for {@link #bytes}.
 */
final class StreamSpool implements AutoCloseable {
    /** A file takes its space until all of it has been moved to the WAL. */
    private static final long MAX_FILE_BYTES = 256 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(StreamSpool.class);
    private static final int GROWTH_DIVISOR = 12;

    private static final class Part {
        final FileChannel file;
        final long capacity;
        long written;
        long read;

        Part(FileChannel file, long capacity) {
            this.file = file;
            this.capacity = capacity;
        }
    }

    private final Path directory;
    private final long minFileBytes;
    private final Deque<Part> parts = new ArrayDeque<>();
    private final AtomicLong bytes = new AtomicLong();

    StreamSpool(Path directory, long minFileBytes) {
        this.directory = directory;
        this.minFileBytes = minFileBytes;
    }

    /** The number of bytes in the queue. */
    long bytes() {
        return bytes.get();
    }

    /** Appends all remaining bytes. After a failure the queue ends with a prefix of them. */
    void write(ByteBuffer from) throws IOException {
        while (from.hasRemaining()) {
            Part last = parts.peekLast();
            if (last == null || last.written >= last.capacity) {
                Path path = directory.resolve("temp-stream-" + UUID.randomUUID());
                last = new Part(
                        FileChannel.open(path, CREATE_NEW, READ, WRITE, DELETE_ON_CLOSE),
                        Math.max(minFileBytes, Math.min(MAX_FILE_BYTES, bytes() / GROWTH_DIVISOR)));
                parts.add(last);
            }
            int length = last.file.write(from, last.written);
            last.written += length;
            bytes.addAndGet(length);
        }
    }

    /** Moves the oldest bytes into a buffer, until that is full or the queue is empty. */
    void read(ByteBuffer into) throws IOException {
        while (into.hasRemaining() && bytes() > 0) {
            Part first = parts.getFirst();
            int wanted = (int) Math.min(into.remaining(), first.written - first.read);
            int length = first.file.read(into.slice(into.position(), wanted), first.read);
            if (length < 0) {
                throw new EOFException("the file with the spooled replication stream is too short");
            }
            into.position(into.position() + length);
            first.read += length;
            bytes.addAndGet(-length);
            if (first.read == first.written) {
                parts.removeFirst().file.close();
            }
        }
    }

    /** Discards the content. */
    @Override
    public void close() {
        bytes.set(0);
        for (Part part = parts.poll(); part != null; part = parts.poll()) {
            try {
                part.file.close();
            } catch (IOException e) {
                LOG.warn("cannot close a file with the spooled replication stream", e);
            }
        }
    }
}
