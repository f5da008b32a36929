package io.cairn.server.net;

import io.netty.channel.SelectStrategy;
import io.netty.util.IntSupplier;
import java.util.function.LongSupplier;

/**
 * A select strategy that yields the CPU and polls again a few times before the event loop sleeps.
 *
 * <p>Under load the next requests have usually arrived by then. Waking a sleeping thread costs the client and the
 * server more CPU time than polling does.
 *
 * <p>A yield to a CPU-bound thread, such as that of a snapshot or a compaction, lasts for that thread's whole time slice,
 * whereas a sleeping loop preempts it when a request arrives. After a slow yield the loop therefore sleeps immediately
 * for a while, and for twice as long if the first yields after that are slow again.
 *
 * <p><i>Confined to the event loop thread.</i>
 */
final class YieldingSelectStrategy implements SelectStrategy {
    private static final int POLLS = 5;
    private static final long SLOW_YIELD_NANOS = 1_000_000;
    private static final long PAUSE_NANOS_MIN = 50_000_000;
    private static final long PAUSE_NANOS_MAX = 3_200_000_000L;

    private final LongSupplier nanos;
    private final Runnable yielder;
    private long pauseNanos = PAUSE_NANOS_MIN;
    private long pausedUntilNanos;

    @SuppressWarnings("ThreadPriorityCheck") // yield returns immediately if no other thread is runnable
    YieldingSelectStrategy() {
        this(System::nanoTime, Thread::yield);
    }

    YieldingSelectStrategy(LongSupplier nanos, Runnable yielder) {
        this.nanos = nanos;
        this.yielder = yielder;
        this.pausedUntilNanos = nanos.getAsLong() - PAUSE_NANOS_MAX;
    }

    @Override
    public int calculateStrategy(IntSupplier ready, boolean hasTasks) throws Exception {
        int found = ready.get();
        if (found > 0 || hasTasks) {
            return found;
        }
        long start = nanos.getAsLong();
        for (int polls = 0; found == 0 && polls < POLLS && start - pausedUntilNanos >= 0; polls++) {
            yielder.run();
            long now = nanos.getAsLong();
            if (now - start >= SLOW_YIELD_NANOS) {
                boolean recurs = start - pausedUntilNanos < PAUSE_NANOS_MIN;
                pauseNanos = recurs ? Math.min(PAUSE_NANOS_MAX, 2 * pauseNanos) : PAUSE_NANOS_MIN;
                pausedUntilNanos = now + pauseNanos;
            }
            found = ready.get();
        }
        return found > 0 ? found : SELECT;
    }
}
