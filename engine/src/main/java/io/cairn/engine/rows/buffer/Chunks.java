package io.cairn.engine.rows.buffer;

import io.cairn.platform.heap.HeapLimit;
import io.cairn.platform.time.Stopwatch;
import java.nio.ByteBuffer;
import java.util.Deque;
import java.util.concurrent.LinkedBlockingDeque;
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

    /** Holds at most what two memtables need. Additional chunks from a bulk load are left to the garbage collector. */
    private static final Deque<ByteBuffer> FREE =
            new LinkedBlockingDeque<>((int) Math.max(8, Math.min(168, HeapLimit.FREE_CHUNKS.bytes() / BYTES)));

    /** Delays retries after a failure, because the JVM runs a GC and waits half a second before an allocation fails. */
    private static volatile long notBeforeNanos = Stopwatch.nanos();

    private Chunks() {}

    /** Returns a chunk with arbitrary content, or null if direct memory is exhausted. */
    static @Nullable ByteBuffer take() {
        ByteBuffer used = FREE.pollFirst();
        return used == null ? allocate() : used;
    }

    static void recycle(ByteBuffer chunk) {
        FREE.offerFirst(chunk);
    }

    /** Preallocates until {@code count} chunks are free, so that a committing thread does not have to allocate them. */
    static void prepare(int count) {
        for (int i = FREE.size(); i < count; i++) {
            ByteBuffer made = allocate();
            if (made != null) {
                FREE.offerLast(made);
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
