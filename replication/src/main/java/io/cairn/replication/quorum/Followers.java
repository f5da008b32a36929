package io.cairn.replication.quorum;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The connected replicas of a primary, and the commit rule.
 *
 * <p>Connections with the same node ID count once. If they come from different processes, the later one is either a
 * restart or a copy of the node. It is held back until the earlier connection ends or falls silent, and is known to be
 * a copy as soon as the earlier process shows that it is still running.
 *
 * <p><i>Guarded by the leader's monitor.</i>
 */
final class Followers {
    /** Longer than the last messages of a process can be in transit after its successor has connected. */
    private static final long IN_TRANSIT_MILLIS = 1000;

    private final List<Follower> all = new ArrayList<>();
    private final List<Follower> heldBack = new ArrayList<>();
    private final Set<String> copies = new HashSet<>(); // by node ID and run ID

    void add(Follower follower) {
        (isCopy(follower.node(), follower.run()) || all.stream().anyMatch(follower::isRivalOf) ? heldBack : all)
                .add(follower);
    }

    void remove(Follower follower) {
        all.remove(follower);
        heldBack.remove(follower);
    }

    void clear() {
        all.clear();
        heldBack.clear();
    }

    /** Whether the process is known to be a copy of a member. */
    boolean isCopy(String node, String run) {
        return copies.contains(node + " " + run);
    }

    /** Decides about the connections that are held back, and returns the node IDs of the copies among them. */
    Set<String> resolveRivals(Predicate<Follower> isSilent) {
        Set<String> copied = new TreeSet<>();
        for (Follower waiting : List.copyOf(heldBack)) {
            List<Follower> rivals = all.stream().filter(waiting::isRivalOf).toList();
            if (isCopy(waiting.node(), waiting.run())
                    || rivals.stream().anyMatch(rival -> ranTogether(rival, waiting))) {
                copies.add(waiting.node() + " " + waiting.run());
                copied.add(waiting.node());
                heldBack.remove(waiting);
            } else if (!isSilent.test(waiting) && rivals.stream().allMatch(isSilent)) {
                all.removeAll(rivals);
                heldBack.addAll(rivals);
                heldBack.remove(waiting);
                all.add(waiting);
            }
        }
        return copied;
    }

    private static boolean ranTogether(Follower holder, Follower waiting) {
        long bothAttachedMillis = Math.max(holder.attachedMillis(), waiting.attachedMillis());
        return Math.min(holder.heardMillis(), waiting.heardMillis()) > bothAttachedMillis + IN_TRANSIT_MILLIS;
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

    /** Whether another connection counts for the node instead of this one. */
    boolean isSuperseded(Follower follower) {
        return !all.contains(follower)
                || all.subList(all.indexOf(follower) + 1, all.size()).stream()
                        .anyMatch(other -> other.node().equals(follower.node()));
    }

    /**
     * The committed offset, or -1 if nothing is committed: the highest offset that the primary, a write quorum of each
     * of the membership's quorums, and at least {@code acks} replicas have logged in the membership's epoch.
     *
     * @param own the offset that the primary itself may confirm
     */
    long committed(Membership membership, int acks, long own) {
        return reached(membership, acks, own, Follower::logged);
    }

    /**
     * The highest probe that the nodes of a commit have echoed, or a number below 1 if there is none.
     *
     * @param own the probe that the primary itself may confirm, or -1
     */
    long probed(Membership membership, int acks, long own) {
        return reached(membership, acks, own, Follower::probed);
    }

    private long reached(Membership membership, int acks, long own, ToLongFunction<Follower> progress) {
        Epoch epoch = membership.epoch();
        long reached = own;
        for (Quorum quorum : membership.quorums()) {
            reached = Math.min(
                    reached, quorum.reached(node -> node.equals(epoch.node()) ? own : progress(node, epoch, progress)));
        }
        Quorum current = membership.current();
        return current.writeSize() > acks ? reached : -1;
    }

    private long progress(String node, Epoch epoch, ToLongFunction<Follower> progress) {
        long highest = -1;
        for (Follower follower : all) {
            if (follower.node().equals(node)
                    && follower.confirmsIn(epoch)
                    && follower.report().isMember()) {
                highest = Math.max(highest, progress.applyAsLong(follower));
            }
        }
        return highest;
    }
}
