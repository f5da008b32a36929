package io.cairn.platform.time;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/**
 * The wall time and the monotonic time of a node.
 *
 * <ul>
 *   <li><b>Wall time</b> can step in both directions. It is only for TTLs, and for timestamps that are stored, sent or
 *       shown.
 *   <li><b>Monotonic time</b> never decreases. It is for every timeout, period and age. Its values mean nothing in
 *       another process. They start years after zero, so 0 can stand for "never" or "long ago".
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public interface Clock {
    /** The clocks of the operating system. Only the entry point of a program names it; other code is given a clock. */
    Clock SYSTEM = new Clock() {
        @Override
        public long wallMillis() {
            return System.currentTimeMillis();
        }

        @Override
        public long wallMicros() {
            Instant now = Instant.now();
            return now.getEpochSecond() * 1_000_000 + now.getNano() / 1000;
        }

        @Override
        public long monotonicNanos() {
            return Stopwatch.nanos();
        }
    };

    /** The wall time in Unix milliseconds. */
    long wallMillis();

    /** The wall time in Unix microseconds. */
    long wallMicros();

    /** The monotonic time in nanoseconds. */
    long monotonicNanos();

    /** The monotonic time in milliseconds. */
    default long monotonicMillis() {
        return monotonicNanos() / 1_000_000;
    }

    /** The wall time. */
    default Instant wallInstant() {
        return Instant.EPOCH.plus(wallMicros(), ChronoUnit.MICROS);
    }

    /** Returns a condition of the lock whose timeouts pass in this clock's time. A simulation replaces it. */
    default Condition newCondition(Lock lock) {
        return lock.newCondition();
    }

    /** Converts a monotonic time to a timestamp, according to the present setting of the wall clock. */
    default long toWallMillis(long monotonicMillis) {
        return Math.floorDiv(wallMicros() - monotonicNanos() / 1000, 1000) + monotonicMillis;
    }
}
