package io.cairn.engine.rows.buffer;

/**
 * Says when writers have to wait, so that they wait often and shortly, not seldom and long.
 *
 * <ul>
 *   <li>While a window is flushed the next one may fill as that goes on, and is half a window ahead.
 *   <li>Work that no client waits for stops a little earlier, so that it alone holds up no client.
 *   <li>While merges are behind, rows come at the rate that RocksDB names.
 * </ul>
 *
 * <p><i>Guarded by the lock of the buffer's writers</i>; any thread asks.
 */
final class Pace {
    private static final double AHEAD = 0.5;
    private static final double FILL_MAX = 1.25;
    private static final double FOR_CLIENTS = 0.125;

    /** One large batch holds up others for no longer. */
    private static final long WAIT_NANOS_MAX = 1_000_000_000;

    /** Writers go on a little later than they may. */
    private static final long CREDIT_NANOS = 10_000_000;

    private double fill;
    private double allowed = FILL_MAX;
    private long bytesPerSecond;
    private long fullNanos;
    private volatile boolean isFull;
    private volatile boolean isNearlyFull;
    private volatile boolean isLimited;
    private volatile long notBeforeNanos;
    private long stalledNanos; // read without the lock, for figures

    boolean isBehind() {
        return isFull || isLimited && System.nanoTime() - notBeforeNanos < 0;
    }

    boolean isNearlyBehind() {
        return isNearlyFull || isBehind();
    }

    /** For how long writers had to wait so far. */
    long stalledMicros() {
        return stalledNanos / 1000;
    }

    /** The active window is so full, see {@link Window#fill}. */
    void filled(double now) {
        fill = now;
        if (isNearlyFull != fill > allowed - FOR_CLIENTS) {
            isNearlyFull = fill > allowed - FOR_CLIENTS;
        }
        if (isFull != fill > allowed) {
            long nanos = System.nanoTime();
            stalledNanos += isFull ? nanos - fullNanos : 0;
            fullNanos = nanos;
            isFull = fill > allowed;
        }
    }

    /** This part of the frozen window is flushed; 1 if there is none. */
    void flushed(double part) {
        allowed = AHEAD + (FILL_MAX - AHEAD) * part;
        filled(fill);
    }

    /** So many bytes may be added a second from now on; 0 for any number. */
    void limit(long rate) {
        if (!isLimited) {
            notBeforeNanos = System.nanoTime();
        }
        bytesPerSecond = rate;
        isLimited = rate > 0;
    }

    void added(long bytes) {
        if (bytesPerSecond > 0) {
            long now = System.nanoTime();
            long before = Math.max(-CREDIT_NANOS, notBeforeNanos - now);
            long after = Math.min(WAIT_NANOS_MAX, before + (long) (1e9 * bytes / bytesPerSecond));
            stalledNanos += Math.max(0, after) - Math.max(0, before);
            notBeforeNanos = now + after;
        }
    }
}
