package io.cairn.server.stats;

import io.cairn.engine.rows.Refusal;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How often clients were refused something because of the server's state, by reason. The log tells of each reason when it comes up, and once a
 * minute while it lasts.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Refusals {
    private static final Logger LOG = LoggerFactory.getLogger(Refusals.class);
    private static final long REST_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final Refusal[] ALL = Refusal.values(); // a call would copy it

    private final AtomicLongArray counts = new AtomicLongArray(ALL.length);
    private final AtomicLongArray toldNanos = new AtomicLongArray(ALL.length);

    /** Nothing was refused. */
    Refusals() {
        for (int i = 0; i < ALL.length; i++) {
            toldNanos.set(i, System.nanoTime() - REST_NANOS);
        }
    }

    /** Counts what a client was told, if that is a refusal. */
    public void told(String error) {
        Refusal refusal = Refusal.of(error);
        if (refusal == null) {
            return;
        }
        int index = refusal.ordinal();
        long count = counts.incrementAndGet(index);
        long told = toldNanos.get(index);
        long now = System.nanoTime();
        if (now - told >= REST_NANOS && toldNanos.compareAndSet(index, told, now)) {
            LOG.warn("clients are refused reason={} count={} answer=\"{}\"", refusal.code(), count, error);
        }
    }

    /** Refusals by the code of their reason; those alone that there were. */
    public Map<String, Long> counts() {
        Map<String, Long> found = new TreeMap<>();
        for (Refusal refusal : ALL) {
            long count = counts.get(refusal.ordinal());
            if (count > 0) {
                found.put(refusal.code(), count);
            }
        }
        return found;
    }

    void reset() {
        for (int i = 0; i < ALL.length; i++) {
            counts.set(i, 0);
        }
    }
}
