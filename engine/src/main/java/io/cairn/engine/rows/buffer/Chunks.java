package io.cairn.engine.rows.buffer;

import java.nio.ByteBuffer;
import java.util.Deque;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Memory outside the heap for {@link Records}, in chunks that are used again: Java gives it back only after a collection of the whole heap, and a
 * page that is touched for the first time may take 25 us.
 *
 * <p><i>Thread-safe.</i>
 */
final class Chunks {
    static final int BYTES = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(Chunks.class);
    private static final long RETRY_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** As many as two windows take at most; what a load has taken beyond that is left to Java. */
    private static final Deque<ByteBuffer> FREE = new LinkedBlockingDeque<>((int)
            Math.max(8, Math.min(168, Runtime.getRuntime().maxMemory() / 6 / BYTES)));

    /** Java collects and waits for half a second before it refuses. */
    private static volatile long notBeforeNanos = System.nanoTime();

    private Chunks() {}

    /** A chunk with any content; null if the system gives no more. */
    static @Nullable ByteBuffer take() {
        ByteBuffer used = FREE.pollFirst();
        return used == null ? allocate() : used;
    }

    static void giveBack(ByteBuffer chunk) {
        FREE.offerFirst(chunk);
    }

    /** Has so many ready, for a thread that others wait for. */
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
            return System.nanoTime() - notBeforeNanos < 0 ? null : ByteBuffer.allocateDirect(BYTES);
        } catch (OutOfMemoryError e) {
            notBeforeNanos = System.nanoTime() + RETRY_NANOS;
            LOG.warn("rows wait in the heap, and fewer of them reason=\"{}\"", e.getMessage());
            return null;
        }
    }
}
