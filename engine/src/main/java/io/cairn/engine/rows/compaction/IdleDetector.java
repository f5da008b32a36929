package io.cairn.engine.rows.compaction;

import java.util.function.LongSupplier;

/**
 * Finds out whether a store has so few writes that background work need not be paced. Times are monotonic.
 *
 * <p><i>Thread-safe.</i> Only one thread calls {@link #check}.
 */
final class IdleDetector {
    /** The store is idle if at most {@link #IDLE_BYTES} were written since the check that was this long ago. */
    private static final long CHECK_MILLIS = 5000;

    private static final long IDLE_BYTES = 256 << 10;

    private final LongSupplier writtenBytes;
    private long checkedMillis;
    private volatile long checkedBytes = -1;
    private volatile boolean wasIdle; // between the last two checks

    IdleDetector(LongSupplier writtenBytes) {
        this.writtenBytes = writtenBytes;
    }

    private boolean hasChecked() {
        return checkedBytes >= 0;
    }

    /** Measures the writes if that is due, and returns whether it was. */
    boolean check(long nowMillis) {
        if (hasChecked() && nowMillis - checkedMillis < CHECK_MILLIS) {
            return false;
        }
        long written = writtenBytes.getAsLong();
        wasIdle = hasChecked() && written - checkedBytes <= IDLE_BYTES;
        checkedMillis = nowMillis;
        checkedBytes = written;
        return true;
    }

    boolean isIdle() {
        return wasIdle && writtenBytes.getAsLong() - checkedBytes <= IDLE_BYTES;
    }
}
