package io.cairn.replication.exploration;

import io.cairn.replication.quorum.Election;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Leader;
import io.cairn.replication.quorum.Report;
import java.util.HashMap;
import java.util.Map;

/**
 * A state of one node. Each of its transitions is computed only once, on a copy of the node, although it occurs in many
 * states of the group.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class NodeState {
    /** The result of an event. */
    record Transition(NodeState next, ExploredNode.Output output) {}

    /** The states of all nodes that one exploration has found. */
    static final class Table {
        final Map<Bound, Integer> bounds;
        final Fingerprints fingerprints = new Fingerprints();
        private final Copies copies = new Copies();
        private final Map<Long, NodeState> states = new HashMap<>();

        Table(Map<Bound, Integer> bounds) {
            this.bounds = bounds;
        }

        NodeState initial(int index) {
            return stateOf(new ExploredNode(index, bounds));
        }

        private NodeState stateOf(ExploredNode node) {
            return states.computeIfAbsent(fingerprints.of(node), hash -> new NodeState(this, hash, node));
        }
    }

    final long fingerprint;
    final String wal;
    final int synced;
    final Report report;
    final String encodedReport;
    final Leader.Phase phase;
    final boolean isServing;
    final String announcement;

    /** The primary to which this node is connected, or -1. */
    final int primary;

    /** The last announcement that it has received from there. */
    final String announced;

    /** The node from which it fetches, or -1. */
    final int donor;

    final boolean hasReachedDonor;

    /** The step of its candidacy on the bus, or null. */
    final Election.Step busStep;

    /** Whether its reports ask the others to fence themselves. */
    final boolean fencesOthers;

    private final Table table;
    private final ExploredNode node;
    private final int feeds;
    private Boolean isHealthy; // null until it is needed
    private final Map<Event, Transition> transitions = new HashMap<>(4);

    private NodeState(Table table, long fingerprint, ExploredNode node) {
        this.table = table;
        this.fingerprint = fingerprint;
        this.node = node;
        wal = node.wal.intern();
        synced = node.synced;
        report = node.voter.report();
        encodedReport = report.encode().intern();
        phase = node.leader.phase();
        isServing = phase == Leader.Phase.LEADING && node.leader.hasCompleteWal();
        Report latest = node.leader.announcement();
        announcement = latest == null ? "" : latest.encode().intern();
        feeds = node.feeds.keySet().stream().mapToInt(replica -> 1 << replica).sum();
        primary = node.link == null ? -1 : node.link.primary;
        announced = node.link == null ? "" : node.link.announced;
        donor = node.fetch == null ? -1 : node.fetch.donor;
        hasReachedDonor = node.fetch != null && node.fetch.wal != null;
        busStep = node.bus == null ? null : node.bus.step;
        fencesOthers = node.bus != null && report.fence().equals(node.bus.candidacy.epoch());
    }

    boolean feeds(int replica) {
        return (feeds & (1 << replica)) != 0;
    }

    boolean hasForgotten(NodeState other) {
        return node.hasForgotten(other.report.node());
    }

    /** Whether this is a primary that accepts writes. */
    boolean isAvailable() {
        return isServing && node.leader.status().isAvailable();
    }

    /** Whether this is a primary that reports no obstacle to a failover. */
    boolean isHealthy() {
        if (isHealthy == null) {
            isHealthy = isAvailable()
                    && report.eligibility() == Eligibility.ELIGIBLE
                    && !node.survival().isAtRisk();
        }
        return isHealthy;
    }

    boolean isPrimary() {
        return phase != Leader.Phase.STOPPED;
    }

    Transition after(Event event) {
        Transition known = transitions.get(event);
        if (known == null) {
            ExploredNode copy = table.copies.of(node);
            ExploredNode.Output output = copy.apply(event);
            output.reply = output.reply.intern();
            known = new Transition(table.stateOf(copy), output);
            transitions.put(event, known);
        }
        return known;
    }

    @Override
    public String toString() {
        return (isPrimary() ? phase.toString() : "REPLICA") + " wal=" + wal + " report=" + encodedReport;
    }
}
