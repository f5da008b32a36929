package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.LargeRows;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.platform.time.Stopwatch;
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
    private final CompletableFuture<Long> diskReads = new CompletableFuture<>();

    Prefetch(Runnable reads) {
        unclaimed = new AtomicReference<>(reads);
    }

    /** Performs the reads, or returns false if another thread has started them. */
    boolean run() {
        Runnable reads = unclaimed.getAndSet(null);
        if (reads == null) {
            return false;
        }
        DiskReads.OfThread thread = DiskReads.ofThread();
        long readsBefore = thread.waitedCount();
        LongConsumer hook = LargeRows.ask(bytes -> {
            throw WouldBlockException.INSTANCE;
        });
        try {
            reads.run();
        } catch (RuntimeException e) {
            LOG.trace("prefetch failed", e);
        } finally {
            LargeRows.ask(hook);
            diskReads.complete(thread.waitedCount() - readsBefore);
        }
        return true;
    }

    /** Whether the reads have ended. */
    public boolean isDone() {
        return diskReads.isDone();
    }

    /** Performs the reads, or waits for the thread that does. */
    public void await() {
        if (!run()) {
            long begunNanos = Stopwatch.nanos();
            long reads = diskReads.join();
            if (reads > 0) {
                DiskReads.ofThread().awaited(reads, Stopwatch.nanos() - begunNanos);
            }
        }
    }
}
