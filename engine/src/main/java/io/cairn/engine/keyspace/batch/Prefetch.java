package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.WouldBlockException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads that only fill the caches. They run once, on a pool thread or on the thread that waits for them, whichever
 * comes first. A waiting thread therefore never depends on a free pool thread.
 *
 * <p>The reads end at a {@linkplain LargeRows large row}, for which no heap is reserved, and at any failure, which the
 * real read will encounter and report.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Prefetch {
    private static final Logger LOG = LoggerFactory.getLogger(Prefetch.class);

    private final AtomicReference<@Nullable Runnable> unclaimed;
    private final CompletableFuture<Boolean> done = new CompletableFuture<>();

    Prefetch(Runnable reads) {
        unclaimed = new AtomicReference<>(reads);
    }

    /** Performs the reads unless another thread has started them. */
    void run() {
        Runnable reads = unclaimed.getAndSet(null);
        if (reads == null) {
            return;
        }
        LongConsumer hook = LargeRows.ask(bytes -> {
            throw WouldBlockException.INSTANCE;
        });
        try {
            reads.run();
        } catch (RuntimeException e) {
            LOG.trace("prefetch failed", e);
        } finally {
            LargeRows.ask(hook);
            done.complete(true);
        }
    }

    /** Whether the reads have ended. */
    public boolean isDone() {
        return done.isDone();
    }

    /** Performs the reads, or waits for the thread that does. */
    public void await() {
        run();
        done.join();
    }
}
