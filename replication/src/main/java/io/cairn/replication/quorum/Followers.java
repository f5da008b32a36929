package io.cairn.replication.quorum;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The connected replicas of a primary, and the commit rule. Connections with the same node ID count once.
 *
 * <p><i>Guarded by the leader's monitor.</i>
 */
final class Followers {
    private final List<Follower> all = new ArrayList<>();

    void add(Follower follower) {
        all.add(follower);
    }

    void remove(Follower follower) {
        all.remove(follower);
    }

    void clear() {
        all.clear();
    }

    /** The IDs of the replicas that satisfy a condition. */
    Set<String> nodes(Predicate<Follower> condition) {
        Set<String> nodes = new TreeSet<>();
        for (Follower follower : all) {
            if (condition.test(follower)) {
                nodes.add(follower.node());
            }
        }
        return nodes;
    }

    /** Whether a later connection has the same node ID. An earlier one is usually about to time out. */
    boolean isSuperseded(Follower follower) {
        return all.subList(all.indexOf(follower) + 1, all.size()).stream()
                .anyMatch(other -> other.node().equals(follower.node()));
    }

    /**
     * The committed offset, or -1 if nothing is committed: the highest offset that the primary, a write quorum of each
     * of the membership's quorums, and at least {@code acks} replicas have logged in the membership's epoch.
     *
     * @param own the offset that the primary itself may confirm
     */
    long committed(Membership membership, int acks, long own) {
        Epoch epoch = membership.epoch();
        long committed = own;
        for (Quorum quorum : membership.quorums()) {
            committed =
                    Math.min(committed, quorum.reached(node -> node.equals(epoch.node()) ? own : logged(node, epoch)));
        }
        Quorum current = membership.current();
        return current.writeSize() > acks ? committed : -1;
    }

    private long logged(String node, Epoch epoch) {
        long logged = -1;
        for (Follower follower : all) {
            if (follower.node().equals(node)
                    && follower.confirmsIn(epoch)
                    && follower.report().isMember()) {
                logged = Math.max(logged, follower.logged());
            }
        }
        return logged;
    }
}
