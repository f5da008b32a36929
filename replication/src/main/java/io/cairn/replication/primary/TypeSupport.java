package io.cairn.replication.primary;

import io.cairn.engine.entry.ValueType;
import io.cairn.replication.quorum.Membership;
import io.cairn.replication.quorum.QuorumHello;
import io.cairn.replication.quorum.Voter;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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

    private final Map<String, ValueType> newestByNode = new ConcurrentHashMap<>();
    private final Map<String, Boolean> largeWriters = new ConcurrentHashMap<>(); // by node ID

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
            limit(largeWriters).put(quorumHello.report().node(), !hello.needsSmallWrites());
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
        String member = firstMember(voter, node -> type.isNewerThan(newestByNode.getOrDefault(node, used)));
        return member == null
                ? null
                : "ERR quorum member " + member + " is not known to support the type " + type.typeName()
                        + ": reconnect, upgrade or remove it";
    }

    /** Like {@link #memberRefusal}, for the writes that exceed the heap. */
    @Nullable
    String memberSpillRefusal(Voter voter) {
        String member = firstMember(voter, node -> !largeWriters.getOrDefault(node, false));
        return member == null
                ? null
                : "quorum member " + member
                        + " is not known to run release 1.4 or later: reconnect, upgrade or remove it";
    }

    /** Returns the members that are known to apply large writes, separated by spaces. */
    String largeWriters(Voter voter) {
        return members(voter)
                .filter(node -> node.equals(voter.report().node()) || largeWriters.getOrDefault(node, false))
                .collect(Collectors.joining(" "));
    }

    /** Takes the {@link #largeWriters} of the primary, which may be absent when this node succeeds it. */
    void learnLargeWriters(String nodes) {
        largeWriters.clear();
        Stream.of(nodes.split(" ")).limit(MAX_REPLICAS).forEach(node -> largeWriters.put(node, true));
    }

    private static @Nullable String firstMember(Voter voter, Predicate<String> lacks) {
        return members(voter)
                .filter(lacks)
                .filter(node -> !node.equals(voter.report().node()))
                .findFirst()
                .orElse(null);
    }

    private static Stream<String> members(Voter voter) {
        Membership membership = voter.state().membership();
        return membership == null || !membership.isSynchronous()
                ? Stream.of()
                : membership.quorums().stream().flatMap(quorum -> quorum.members().stream());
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
