package io.cairn.server.tls;

import io.cairn.platform.time.Stopwatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits an event that unauthenticated clients can trigger to one log line per minute.
 *
 * <p><i>Thread-safe.</i>
 */
final class LogRateLimiter {
    private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final AtomicLong loggedNanos = new AtomicLong(Stopwatch.nanos() - INTERVAL_NANOS);
    private final AtomicLong unlogged = new AtomicLong();

    /** Records an occurrence. Returns the number of occurrences to log now, or 0 if the line is suppressed. */
    long record() {
        long count = unlogged.incrementAndGet();
        long now = Stopwatch.nanos();
        long last = loggedNanos.get();
        if (now - last < INTERVAL_NANOS || !loggedNanos.compareAndSet(last, now)) {
            return 0;
        }
        unlogged.addAndGet(-count);
        return count;
    }
}
