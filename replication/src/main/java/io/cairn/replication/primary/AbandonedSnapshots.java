package io.cairn.replication.primary;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns about replicas of Redis or Valkey that repeatedly fail to load a snapshot with module values.
 *
 * <p><i>Thread-safe.</i>
 */
final class AbandonedSnapshots {
    private static final Logger LOG = LoggerFactory.getLogger(AbandonedSnapshots.class);

    /** The limit on the size of the map, since replicas come and go. */
    private static final int MAX_REPLICAS = 1024;

    private final Map<String, Integer> attemptsByAddress = new ConcurrentHashMap<>();

    /** Records that a replica did not acknowledge such a snapshot. Warns at attempt 2, 4, 8 and so on. */
    void add(String replica) {
        if (attemptsByAddress.size() >= MAX_REPLICAS) {
            attemptsByAddress.clear();
        }
        int attempts = attemptsByAddress.merge(replica, 1, Integer::sum);
        if (attempts > 1 && Integer.bitCount(attempts) == 1) {
            LOG.warn(
                    "replica repeatedly abandons snapshots that contain keys of module types; it cannot load them without"
                            + " the modules of Redis 8 replica={} attempts={}",
                    replica,
                    attempts);
        }
    }

    /** Records that a replica has acknowledged an offset. */
    void forget(String replica) {
        attemptsByAddress.remove(replica);
    }
}
