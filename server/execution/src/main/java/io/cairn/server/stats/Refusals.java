package io.cairn.server.stats;

import io.cairn.engine.rows.Refusal;
import io.cairn.platform.time.Stopwatch;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts, by reason, the requests rejected because of the server's state. Each reason is logged when it first occurs
 * and then at most once per minute.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Refusals {
    private static final Logger LOG = LoggerFactory.getLogger(Refusals.class);
    private static final long REST_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final Refusal[] ALL = Refusal.values(); // values() would copy the array

    private final AtomicLongArray counts = new AtomicLongArray(ALL.length);
    private final AtomicLongArray loggedNanos = new AtomicLongArray(ALL.length);

    Refusals() {
        for (int i = 0; i < ALL.length; i++) {
            loggedNanos.set(i, Stopwatch.nanos() - REST_NANOS);
        }
    }

    /** Counts an error reply if it is such a rejection. */
    public void countError(String error) {
        Refusal refusal = Refusal.of(error);
        if (refusal == null) {
            return;
        }
        int index = refusal.ordinal();
        long count = counts.incrementAndGet(index);
        long logged = loggedNanos.get(index);
        long now = Stopwatch.nanos();
        if (now - logged >= REST_NANOS && loggedNanos.compareAndSet(index, logged, now)) {
            LOG.warn("rejecting client requests reason={} count={} answer=\"{}\"", refusal.code(), count, error);
        }
    }

    /** The nonzero counts by reason code. */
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
