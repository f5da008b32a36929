package io.cairn.replication.simulation;

import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.Membership;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The nodes of a simulated group, the network between them, and the invariant. A client is told of a write, as its
 * author or as a reader, only once it is committed, so the committed entries stand for everything acknowledged or read.
 *
 * <p><i>Confined to the scheduler's thread.</i>
 */
final class ModelGroup {
    /** A committed write is missing. */
    static final class LostWrite extends AssertionError {
        private static final long serialVersionUID = 1;

        LostWrite(String message) {
            super(message);
        }
    }

    final boolean isCluster;
    final List<ModelNode> nodes = new ArrayList<>();
    final Set<String> departed = new HashSet<>();
    final Set<List<Integer>> blocked = new HashSet<>(); // the ports of sender and receiver
    final List<Integer> committed = new ArrayList<>();
    int acks;

    private final TreeMap<Epoch, Integer> committedByEpoch = new TreeMap<>();
    private boolean isDamaged = true;

    ModelGroup(boolean isCluster, int acks) {
        this.isCluster = isCluster;
        this.acks = acks;
    }

    ModelNode at(int port) {
        return nodes.stream().filter(node -> node.port == port).findFirst().orElse(null);
    }

    boolean reaches(ModelNode from, ModelNode to) {
        return to.isUp && !blocked.contains(List.of(from.port, to.port));
    }

    /** Whether all nodes run and are the members under one primary. */
    boolean isSettled() {
        Membership membership = nodes.get(0).voter.state().membership();
        Set<String> ids = nodes.stream().map(ModelNode::id).collect(Collectors.toSet());
        return membership != null
                && ids.size() == nodes.size()
                && membership.previous() == null
                && membership.current().acks() == acks
                && membership.current().members().equals(ids)
                && nodes.stream()
                        .allMatch(node -> node.isUp
                                && membership.equals(node.voter.state().membership())
                                && membership.epoch().equals(node.voter.state().fence())
                                && !node.voter.state().mayHaveLostTail()
                                && (node.source == null ? node : node.source)
                                        .id()
                                        .equals(membership.epoch().node()));
    }

    /** Whether one more node may lose data. The promise holds while some copy of each write survives. */
    boolean mayDamage() {
        boolean may = isSettled()
                || (!isDamaged
                        && nodes.stream().noneMatch(node -> node.voter.state().mayHaveLostTail()));
        isDamaged = true;
        return may;
    }

    void committed(ModelNode primary, int offset) {
        int common = primary.commonPrefix(committed);
        if (common < Math.min(offset, committed.size())) {
            throw new LostWrite("node " + primary.port + " commits another entry at " + common + this);
        }
        if (offset > committed.size()) {
            committed.addAll(primary.wal.subList(committed.size(), offset));
        }
        committedByEpoch.merge(primary.voter.report().adopted(), offset, Math::max);
    }

    /** The number of entries that were committed in an epoch or before it. */
    int committedIn(Epoch epoch) {
        return committedByEpoch.headMap(epoch, true).values().stream().reduce(0, Math::max);
    }

    /** Checks that each primary has what was committed in its epoch and in earlier ones. */
    void check() {
        isDamaged &= !isSettled();
        for (ModelNode node : nodes) {
            if (!node.isUp || node.leader.phase() != Leader.Phase.LEADING || !node.leader.hasCompleteWal()) {
                continue;
            }
            int common = node.commonPrefix(committed);
            for (Map.Entry<Epoch, Integer> earlier : committedByEpoch
                    .headMap(node.voter.report().adopted(), true)
                    .entrySet()) {
                if (common < earlier.getValue()) {
                    throw new LostWrite("node " + node.port + " lacks entry " + common + " of " + earlier + this);
                }
            }
        }
    }

    @Override
    public String toString() {
        return nodes.stream().map(node -> "\n" + node).collect(Collectors.joining("", " cluster=" + isCluster, ""));
    }
}
