package io.cairn.server.migrate;

import io.cairn.platform.time.Stopwatch;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** A limit on the real time for which the command polls a server. */
final class TimeLimit {
    private static final long MAX_SLEEP_MILLIS = 100;

    private final long startNanos = Stopwatch.nanos();
    private final long limitMillis;

    /** Something to wait for. */
    interface Condition {
        boolean isMet() throws IOException;
    }

    TimeLimit(long limitMillis) {
        this.limitMillis = limitMillis;
    }

    long elapsedMillis() {
        return TimeUnit.NANOSECONDS.toMillis(Stopwatch.nanos() - startNanos);
    }

    boolean hasPassed() {
        return elapsedMillis() > limitMillis;
    }

    /** Polls at least once, at growing intervals. Returns false if the deadline passes first. */
    boolean await(Condition condition) throws IOException, InterruptedException {
        while (!condition.isMet()) {
            if (hasPassed()) {
                return false;
            }
            Thread.sleep(Math.min(MAX_SLEEP_MILLIS, 1 + elapsedMillis() / 10));
        }
        return true;
    }
}
