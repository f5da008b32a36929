package io.cairn.snapshot.chunk;

import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.platform.threads.Threads;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link FileChunkSource} on another thread, a few megabytes ahead of the consumer. Its reads bypass the kernel's
 * read-ahead, so the disk and the network would otherwise wait for each other.
 *
 * <p><i>Thread-safe.</i>
 */
public final class FileReadAhead implements AutoCloseable {
    private static final long MAX_BYTES = 8 << 20;

    private final HeapAccount heap = HeapBudget.PROCESS.open(HeapLimit.SNAPSHOT_CHUNKS);
    private final long maxBytes = Math.min(MAX_BYTES, heap.limitBytes());
    private final Deque<Chunk> chunks = new ArrayDeque<>();
    private long bytes;
    private @Nullable Throwable failure;
    private boolean isClosed;

    /** A file could not be read. */
    public static final class ReadException extends IOException {
        private static final long serialVersionUID = 1;

        ReadException(Throwable cause) {
            super("cannot read the files of the snapshot: " + cause.getMessage(), cause);
        }
    }

    private FileReadAhead() {}

    /** Starts reading files from a position. The executor must run the task on its own thread. */
    public static FileReadAhead start(List<Path> files, ChunkPosition start, Executor executor) {
        FileReadAhead ahead = new FileReadAhead();
        executor.execute(() -> ahead.read(files, start));
        ahead.heap.resize(ahead.maxBytes);
        return ahead;
    }

    private void read(List<Path> files, ChunkPosition start) {
        try (FileChunkSource source = new FileChunkSource(files, start)) {
            for (ChunkPosition position = start; !position.isEnd() && awaitSpace(); ) {
                Chunk chunk = source.next();
                position = chunk.end(position);
                add(chunk);
            }
        } catch (IOException | RuntimeException | Error e) {
            fail(e);
        }
    }

    /** Returns false if no more chunks are wanted. */
    private synchronized boolean awaitSpace() {
        Threads.waitWhile(this, () -> bytes >= maxBytes && !isClosed);
        return !isClosed;
    }

    private synchronized void add(Chunk chunk) {
        chunks.add(chunk);
        bytes += chunk.rawBytes();
        notifyAll();
    }

    private synchronized void fail(Throwable cause) {
        failure = cause;
        notifyAll();
    }

    /** Waits for the next chunk. It must not be called after the last chunk, or after {@link #close}. */
    public synchronized Chunk next() throws IOException {
        Threads.waitWhile(this, () -> chunks.isEmpty() && failure == null);
        if (failure != null) {
            throw new ReadException(failure);
        }
        Chunk chunk = chunks.remove();
        bytes -= chunk.rawBytes();
        notifyAll();
        return chunk;
    }

    /** Stops the thread after the read in progress. */
    @Override
    public synchronized void close() {
        isClosed = true;
        notifyAll();
        heap.close();
    }
}
