package io.cairn.snapshot.digest;

import java.util.ArrayList;
import java.util.List;

/**
 * Hashes of the state of a stream's consumer groups that some releases of Redis and Valkey do not replicate. It can
 * differ between such a primary and any of its replicas.
 *
 * <p><i>Immutable.</i>
 *
 * @param entriesRead the read counters of the groups, which XREADGROUP does not propagate in Redis 7.0
 * @param idleConsumers the consumers without pending entries; a read that returns nothing creates one only on the primary
 * @param deliveries the delivery times and counts, which change only on the primary when pending entries are read again
 */
public record GroupState(long entriesRead, long idleConsumers, long deliveries) {
    /** The state of any key without consumer groups. */
    static final GroupState NONE = new GroupState(0, 0, 0);

    static final int BYTES = 3 * Long.BYTES;

    /** Describes how an unequal state differs from this one. */
    public String difference(GroupState other) {
        List<String> parts = new ArrayList<>();
        if (entriesRead != other.entriesRead) {
            parts.add("entries-read");
        }
        if (idleConsumers != other.idleConsumers) {
            parts.add("consumers without pending entries");
        }
        if (deliveries != other.deliveries) {
            parts.add("delivery times or counts");
        }
        return "stream groups differ in " + String.join(", ", parts);
    }
}
