package io.cairn.engine.rows.buffer;

import io.cairn.platform.time.Stopwatch;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A pool of off-heap chunks for {@link Records}. Chunks are reused because the JVM frees direct memory only after a
 * full garbage collection, and because the first access to a page can take 25 microseconds.
 *
 * <p><i>Thread-safe.</i>
 */
final class Chunks {
    static final int BYTES = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(Chunks.class);
    private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** What the pool keeps for the next store, or for a bulk load, while no write buffer is open. */
    private static final int MIN_KEPT = 16;

    private static final Deque<ByteBuffer> FREE = new ArrayDeque<>(); // guarded by itself

    private static int reserved; // by the open write buffers; guarded by FREE

    /** Delays retries after a failure, because the JVM runs a GC and waits half a second before an allocation fails. */
    private static volatile long notBeforeNanos = Stopwatch.nanos();

    private Chunks() {}

    /** Returns a chunk with arbitrary content, or null if direct memory is exhausted. */
    static @Nullable ByteBuffer take() {
        ByteBuffer used;
        synchronized (FREE) {
            used = FREE.pollFirst();
        }
        return used == null ? allocate() : used;
    }

    /** Keeps a chunk for reuse. What exceeds the needs of all memtables is left to the garbage collector. */
    static void recycle(ByteBuffer chunk) {
        synchronized (FREE) {
            if (FREE.size() < Math.max(MIN_KEPT, reserved)) {
                FREE.addFirst(chunk);
            }
        }
    }

    /** Changes the number of chunks that memtables can use at once, all of which the pool keeps. It allocates none. */
    static void reserve(int more) {
        synchronized (FREE) {
            reserved += more;
            while (FREE.size() > Math.max(MIN_KEPT, reserved)) {
                FREE.removeLast();
            }
        }
    }

    private static int free() {
        synchronized (FREE) {
            return FREE.size();
        }
    }

    /** Preallocates until {@code count} chunks are free, so that a committing thread does not have to allocate them. */
    static void prepare(int count) {
        for (int i = free(); i < count; i++) {
            ByteBuffer made = allocate();
            if (made != null) {
                recycle(made);
            }
        }
    }

    private static @Nullable ByteBuffer allocate() {
        try {
            return Stopwatch.nanos() - notBeforeNanos < 0 ? null : ByteBuffer.allocateDirect(BYTES);
        } catch (OutOfMemoryError e) {
            notBeforeNanos = Stopwatch.nanos() + RETRY_NANOS;
            LOG.warn(
                    "cannot allocate direct memory; using smaller memtables on the heap reason=\"{}\"", e.getMessage());
            return null;
        }
    }
}
