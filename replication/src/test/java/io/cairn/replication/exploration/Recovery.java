package io.cairn.replication.exploration;

import io.cairn.replication.exploration.Event.Kind;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Membership;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Checks that a state is not a dead end. It stops all faults, promotes one node, points the others at it, and requires
 * that a new write is committed within a number of rounds. The bounds of the exploration do not apply to these steps.
 *
 * <ul>
 *   <li>Any one node may stay away if the others are healthy, or if a primary reports that it would survive that.
 *   <li>Any healthy node may be the one that is promoted.
 *   <li>With all nodes present, a replica with a full disk remains a member, and a forgotten one does not.
 * </ul>
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class Recovery {
    /** Begins the message of the error for a state from which the group does not recover. */
    static final String VIOLATION = "the group does not recover: ";

    /** In each round the primary's delays expire, and every replica connects or receives what it lacks. */
    private static final int ROUNDS = 10;

    private static final int NONE = -1;

    private final Set<Long> recovered = new HashSet<>(); // by the fingerprints of the nodes that take part

    /** Throws an {@link AssertionError} with a trace if the group does not recover from a state. */
    void check(GroupState state) {
        List<Integer> all = IntStream.range(0, state.size())
                .filter(node -> !state.isClone(node))
                .boxed()
                .toList();
        List<Integer> healthy =
                all.stream().filter(node -> isHealthy(state, node)).toList();
        boolean survivesOneFault =
                all.stream().anyMatch(node -> state.node(node).isHealthy());
        for (int absent : all) {
            boolean areOthersHealthy = healthy.size() - (healthy.contains(absent) ? 1 : 0) == all.size() - 1;
            for (int primary : healthy) {
                if (primary != absent && (areOthersHealthy || survivesOneFault)) {
                    recover(state, all, primary, absent);
                }
            }
        }
        if (healthy.size() < all.size() - 1
                || all.stream().anyMatch(node -> isFull(state, node) || isForgotten(state, node))) {
            healthy.forEach(primary -> recover(state, all, primary, NONE));
        }
    }

    private static boolean isHealthy(GroupState state, int index) {
        NodeState node = state.node(index);
        return ExploredNode.GROUP.equals(node.report.group())
                && node.report.isMember()
                && !node.report.mayHaveLostTail()
                && node.report.eligibility() == Eligibility.ELIGIBLE
                && !isForgotten(state, index);
    }

    private static boolean isFull(GroupState state, int node) {
        return state.node(node).report.eligibility() == Eligibility.CANNOT_WRITE;
    }

    private static boolean isForgotten(GroupState state, int node) {
        return state.node(0).hasForgotten(state.node(node));
    }

    private void recover(GroupState start, List<Integer> all, int primary, int absent) {
        long key = Fingerprints.mix(primary, absent);
        for (int node : all) {
            key = node == absent ? key : Fingerprints.mix(key, start.node(node).fingerprint);
        }
        if (!recovered.add(key)) {
            return;
        }
        List<Integer> replicas =
                all.stream().filter(node -> node != primary && node != absent).toList();
        GroupState state = lead(start, primary);
        int written = NONE;
        for (int round = 0; round < ROUNDS; round++) {
            state = fetch(step(state, primary, "lets its delays expire", new Event(Kind.TIMEOUT)), primary, absent);
            if (written == NONE && state.node(primary).isAvailable()) {
                state = step(state, primary, "writes", new Event(Kind.APPEND, -1, "9"));
                written = state.node(primary).wal.length();
            }
            for (int replica : replicas) {
                state = replicate(state, replica, primary);
            }
            if (written != NONE
                    && state.committed() >= written
                    && (absent != NONE || hasTheRightMembers(state, primary, round))) {
                return;
            }
        }
        throw new AssertionError(VIOLATION + "primary=" + primary + " absent=" + absent + state.trace());
    }

    /** The last round counts, because a wrong change of the membership takes a few. */
    private static boolean hasTheRightMembers(GroupState state, int primary, int round) {
        Membership membership = state.node(primary).report.membership();
        return round == ROUNDS - 1
                && IntStream.range(0, state.size()).allMatch(node -> {
                    boolean isMember =
                            membership.contains(state.node(node).report.node());
                    return isForgotten(state, node) ? !isMember : isMember || !isFull(state, node);
                });
    }

    /** Promotes a node if necessary, and ends its connections. */
    private static GroupState lead(GroupState start, int primary) {
        GroupState state = start;
        for (int node = 0; node < state.size(); node++) {
            if (state.node(primary).feeds(node)) {
                state = step(state, primary, "disconnects a replica", new Event(Kind.DETACH, node, ""));
            }
        }
        return state.node(primary).isPrimary() ? state : step(state, primary, "is promoted", new Event(Kind.PROMOTE));
    }

    private static GroupState fetch(GroupState start, int primary, int absent) {
        GroupState state = start;
        int donor = state.node(primary).donor;
        if (donor >= 0 && donor != absent && !state.node(primary).hasReachedDonor) {
            NodeState source = state.node(donor);
            state = step(
                    state,
                    primary,
                    "begins to fetch",
                    new Event(Kind.BEGIN_FETCH, -1, source.encodedReport, source.wal));
        }
        while (donor >= 0 && state.node(primary).donor == donor) {
            boolean isPossible = donor != absent && state.node(primary).hasReachedDonor;
            state = step(state, primary, "fetches", new Event(isPossible ? Kind.CONTINUE_FETCH : Kind.FAIL_FETCH));
        }
        return state;
    }

    private static GroupState replicate(GroupState start, int replica, int primary) {
        GroupState state = start;
        if (!state.node(primary).feeds(replica)) {
            state = Steps.handshake(state, replica, primary, true).propagate();
        }
        if (!state.node(primary).feeds(replica) || state.node(replica).primary != primary) {
            return state;
        }
        NodeState source = state.node(primary);
        state = state.then(replica, "catches up with", primary);
        state.apply(
                replica,
                new Event(
                        Kind.APPEND,
                        -1,
                        source.wal.substring(state.node(replica).wal.length())));
        if (!source.announcement.isEmpty()) {
            state.apply(replica, new Event(Kind.ADOPT, -1, source.announcement));
        }
        state.with(primary, new Event(Kind.CAUGHT_UP, replica, "")).propagate();
        while (state.isInTransit(replica, primary)) {
            state.deliver(replica, primary).propagate();
        }
        return state;
    }

    private static GroupState step(GroupState state, int node, String verb, Event event) {
        return state.then(node, verb, -1).with(node, event).propagate();
    }
}
