package io.cairn.replication.primary;

import io.cairn.engine.entry.ValueType;
import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.Quorum;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.quorum.Voter;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What this node remembers about the module types and the large writes that replicas support, between their connections.
 *
 * <p><i>Thread-safe.</i>
 */
final class TypeSupport {
    private static final Logger LOG = LoggerFactory.getLogger(TypeSupport.class);

    /** The limit on the size of each map, since replicas come and go. */
    private static final int MAX_REPLICAS = 1024;

    private final Map<String, ReplicaHello> helloByNode = new ConcurrentHashMap<>();
    private final Map<String, Integer> abandonedByAddress = new ConcurrentHashMap<>();

    /** Describes a Cairn replica of an earlier release. */
    static String lacks(String replica, ValueType type) {
        return "replica " + replica + " does not support the type " + type.typeName() + ": upgrade or remove it";
    }

    /** Records the types of a replica that requests synchronization, and warns if it lacks the newest one in use. */
    void connected(String replica, ReplicaHello hello, ValueType used) {
        QuorumHello quorumHello = hello.quorumHello();
        if (quorumHello != null) {
            limit(helloByNode).put(quorumHello.report().node(), hello);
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
        String member = firstMember(voter, hello -> type.isNewerThan(hello == null ? used : hello.newestType()));
        return member == null
                ? null
                : "ERR quorum member " + member + " is not known to support the type " + type.typeName()
                        + ": reconnect, upgrade or remove it";
    }

    /** Like {@link #memberRefusal}, for the writes that exceed the heap. */
    @Nullable
    String memberSpillRefusal(Voter voter) {
        String member = firstMember(voter, hello -> hello == null || hello.needsSmallWrites());
        return member == null
                ? null
                : "quorum member " + member
                        + " is not known to run release 1.4 or later: reconnect, upgrade or remove it";
    }

    /** Returns another member whose last hello, which is null if it has sent none, meets a condition. */
    private @Nullable String firstMember(Voter voter, Predicate<@Nullable ReplicaHello> lacks) {
        Membership membership = voter.state().membership();
        if (membership == null || !membership.isSynchronous()) {
            return null;
        }
        Report own = voter.report();
        for (Quorum quorum : membership.quorums()) {
            for (String member : quorum.members()) {
                if (lacks.test(helloByNode.get(member)) && !member.equals(own.node())) {
                    return member;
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
