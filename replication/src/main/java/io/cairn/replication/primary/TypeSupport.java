package io.cairn.replication.primary;

import io.cairn.engine.entry.ValueType;
import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.Quorum;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.quorum.Voter;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What this node remembers about the module types of replicas between their connections.
 *
 * <p><i>Thread-safe.</i>
 */
final class TypeSupport {
    private static final Logger LOG = LoggerFactory.getLogger(TypeSupport.class);

    /** The limit on the size of each map, since replicas come and go. */
    private static final int MAX_REPLICAS = 1024;

    private final Map<String, ValueType> newestByNode = new ConcurrentHashMap<>();
    private final Map<String, Integer> abandonedByAddress = new ConcurrentHashMap<>();

    /** Describes a Cairn replica of an earlier release. */
    static String lacks(String replica, ValueType type) {
        return "replica " + replica + " does not support the type " + type.typeName() + ": upgrade or remove it";
    }

    /** Records the types of a replica that requests synchronization, and warns if it lacks the newest one in use. */
    void connected(String replica, ReplicaHello hello, ValueType used) {
        QuorumHello quorumHello = hello.quorumHello();
        if (quorumHello != null) {
            limit(newestByNode).put(quorumHello.report().node(), hello.newestType());
        }
        if (used.isNewerThan(hello.newestType())) {
            LOG.warn(
                    "replica runs an earlier release, and cannot receive the keys or indexes of a newer type; upgrade it"
                            + " replica={} type={}",
                    replica,
                    used.typeName());
        }
    }

    /**
     * Returns the error reply if a member of the quorum may lack a type, or null. A member that is disconnected still
     * counts, because an election may need it. One that has not connected since this process started is trusted only
     * with the types that are already in use.
     */
    @Nullable
    String memberRefusal(ValueType type, Voter voter, ValueType used) {
        Membership membership = voter.state().membership();
        if (membership == null || !membership.isSynchronous()) {
            return null;
        }
        Report own = voter.report();
        for (Quorum quorum : membership.quorums()) {
            for (String member : quorum.members()) {
                if (type.isNewerThan(newestByNode.getOrDefault(member, used)) && !member.equals(own.node())) {
                    return "ERR quorum member " + member + " is not known to support the type " + type.typeName()
                            + ": reconnect, upgrade or remove it";
                }
            }
        }
        return null;
    }

    /** Records that Redis or Valkey did not acknowledge a snapshot with module values. Warns at attempt 2, 4, 8 and so on. */
    void abandonedSnapshot(String replica) {
        int attempts = limit(abandonedByAddress).merge(replica, 1, Integer::sum);
        if (attempts > 1 && Integer.bitCount(attempts) == 1) {
            LOG.warn(
                    "replica repeatedly abandons snapshots that contain keys of module types; it cannot load them without"
                            + " the modules of Redis 8 replica={} attempts={}",
                    replica,
                    attempts);
        }
    }

    /** Records that a replica has acknowledged an offset. */
    void synchronizedWith(String replica) {
        abandonedByAddress.remove(replica);
    }

    private static <V> Map<String, V> limit(Map<String, V> map) {
        if (map.size() >= MAX_REPLICAS) {
            map.clear();
        }
        return map;
    }
}
