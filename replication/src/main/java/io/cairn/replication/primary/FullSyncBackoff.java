package io.cairn.replication.primary;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Delays the next full resync of replicas whose last one was aborted because it retained too much WAL.
 *
 * <p>An immediate retry would probably fail in the same way. The replica therefore waits as long as the failed attempt
 * took, and twice as long after each consecutive failure, up to one hour. This limits wasted work while still noticing
 * when conditions improve. Raising the limit allows an immediate retry.
 *
 * <p><i>Thread-safe.</i>
 */
final class FullSyncBackoff {
    private static final long MIN_WAIT_MILLIS = 1_000;
    private static final long MAX_WAIT_MILLIS = 3_600_000;

    private record Delay(long logBytesMax, long waitMillis, long untilMillis) {}

    private final Map<String, Delay> replicas = new ConcurrentHashMap<>();

    /** Records an attempt that exceeded the given limit, and returns how long the replica must wait. */
    long failed(String replica, long logBytesMax, long attemptMillis, long nowMillis) {
        replicas.values().removeIf(each -> nowMillis - each.untilMillis() > MAX_WAIT_MILLIS);
        Delay before = replicas.get(replica);
        long wait = Math.max(Math.max(attemptMillis, MIN_WAIT_MILLIS), before == null ? 0 : 2 * before.waitMillis());
        wait = Math.min(wait, MAX_WAIT_MILLIS);
        replicas.put(replica, new Delay(logBytesMax, wait, nowMillis + wait));
        return wait;
    }

    /** Resets the backoff of a replica that has caught up. */
    void succeeded(String replica) {
        replicas.remove(replica);
    }

    /** The replica's remaining wait under the current limit; 0 or less if it may retry now. */
    long waitMillis(String replica, long logBytesMax, long nowMillis) {
        Delay delay = replicas.get(replica);
        return delay == null || logBytesMax > delay.logBytesMax() ? 0 : delay.untilMillis() - nowMillis;
    }
}
