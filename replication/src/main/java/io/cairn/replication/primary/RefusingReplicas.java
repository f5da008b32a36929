package io.cairn.replication.primary;

import io.cairn.platform.time.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The replicas that refuse this primary because it would replace their data. They repeat that every few seconds, so an
 * entry expires when its replica has gone away.
 *
 * <p><i>Thread-safe.</i>
 */
public final class RefusingReplicas {
    private static final long EXPIRY_MILLIS = 30_000;
    private static final int MAX_ENTRIES = 16;

    private final Clock clock;
    private final Map<String, Long> heardMillis = new LinkedHashMap<>(); // oldest first; guarded by this

    public RefusingReplicas(Clock clock) {
        this.clock = clock;
    }

    /** Records a refusal by the replica at an address. */
    public synchronized void add(String address) {
        heardMillis.remove(address);
        heardMillis.put(address, clock.monotonicMillis());
        if (heardMillis.size() > MAX_ENTRIES) {
            heardMillis.remove(heardMillis.keySet().iterator().next());
        }
    }

    /** Records that the replica at an address follows this primary after all. */
    public synchronized void remove(String address) {
        heardMillis.remove(address);
    }

    /** Forgets all refusals, which concerned the data or the role that this node had before. */
    public synchronized void clear() {
        heardMillis.clear();
    }

    /** Returns the addresses, sorted. */
    public synchronized List<String> all() {
        long now = clock.monotonicMillis();
        heardMillis.values().removeIf(millis -> now - millis > EXPIRY_MILLIS);
        return heardMillis.keySet().stream().sorted().toList();
    }
}
