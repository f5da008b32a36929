package io.cairn.server.cluster.node;

import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.Topology.State;
import io.cairn.server.cluster.bus.BusMessage;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects node failures and computes the cluster state.
 *
 * <p>A node that does not respond is suspected (PFAIL). Once the majority of primaries with slots suspects it, it is
 * marked as failed (FAIL), and this is broadcast. Where {@linkplain Electorate the members of a shard decide}, it takes
 * their majority to mark their primary as failed, and to serve clients.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}.</i>
 */
final class FailureDetector {
    private static final Logger LOG = LoggerFactory.getLogger(FailureDetector.class);

    /** The delay after startup, in which a former primary can learn of its successor before it accepts writes. */
    static final long WRITABLE_AFTER_MILLIS = 2_000;

    private static final long MIN_REJOIN_MILLIS = 500;
    private static final long MAX_REJOIN_MILLIS = 5_000;
    private static final int REPORT_TIMEOUTS = 2;

    private final KnownNodes nodes;
    private final NodePorts ports;
    private final Messenger messenger;
    private final Electorate electorate;
    private long startedMillis;
    private long partitionedMillis;
    private long formingUntilMillis = Long.MIN_VALUE;
    private long awayMillis;
    private boolean mustBroadcast;
    private boolean isSilent;

    FailureDetector(KnownNodes nodes, NodePorts ports, Messenger messenger, Electorate electorate) {
        this.nodes = nodes;
        this.ports = ports;
        this.messenger = messenger;
        this.electorate = electorate;
        begin();
    }

    /** Called when the node starts to communicate with other nodes. */
    void begin() {
        startedMillis = ports.nowMillis();
        partitionedMillis = startedMillis - MAX_REJOIN_MILLIS;
    }

    /**
     * Called when this node has created a group. It lacks a majority until its replicas have joined. That is no partition
     * if it ends before they could have elected a successor.
     */
    void groupCreated() {
        formingUntilMillis =
                ports.nowMillis() + Math.min(MAX_REJOIN_MILLIS, ports.settings().timeoutMillis());
    }

    /** Records whether this node has stopped responding on the bus. */
    void isSilent(boolean now) {
        isSilent = now;
        wasAway();
    }

    /** Records that this node was unresponsive for long enough to have been failed over. */
    void wasAway() {
        partitionedMillis = ports.nowMillis();
        awayMillis = partitionedMillis; // Only nodes heard from after this count toward the majority.
        nodes.state(State.JOINING);
        nodes.others().forEach(node -> node.heardMillis = partitionedMillis);
    }

    void suspect(KnownNode node) {
        if (!node.isFailing()) {
            LOG.info("node is not responding, marked as PFAIL node={}", node);
            node.set(NodeFlag.SUSPECTED, true);
            mustBroadcast = true;
            evaluate(node);
        }
    }

    /** Adds or removes another primary's failure report about a node. */
    void reported(KnownNode about, KnownNode by, boolean hasFailed) {
        if (hasFailed) {
            if (about.reports.put(by, ports.nowMillis()) == null) {
                LOG.debug("node {} reports node {} as unreachable", by, about);
            }
            evaluate(about);
        } else {
            about.reports.remove(by);
        }
    }

    int reports(KnownNode about) {
        long oldest = ports.nowMillis() - REPORT_TIMEOUTS * ports.settings().timeoutMillis();
        about.reports.values().removeIf(at -> at < oldest);
        return (int) about.reports.keySet().stream()
                .filter(KnownNode::isVotingPrimary)
                .count();
    }

    private void evaluate(KnownNode node) {
        if (!node.is(NodeFlag.SUSPECTED)) {
            return;
        }
        int votes = reports(node) + (nodes.myself().isVotingPrimary() ? 1 : 0);
        if (votes >= nodes.majority()) {
            fail(node);
            messenger.fail(node);
        }
    }

    /** Marks a node as failed, after the majority has agreed. */
    void fail(KnownNode node) {
        boolean doMembersVote = isDecidedByMembers(node);
        if (doMembersVote && !node.isLost(ports.nowMillis(), ports.settings().timeoutMillis())) {
            return; // The sender may be a former primary that considers itself the majority.
        }
        if (node != nodes.myself() && !node.is(NodeFlag.FAILED)) {
            LOG.warn(
                    "node is unreachable for a majority of {}, marked as FAIL node={} slots={}",
                    doMembersVote ? "its shard" : "primaries",
                    node,
                    node.slots.cardinality());
            node.set(NodeFlag.FAILED, true);
            node.set(NodeFlag.SUSPECTED, false);
            node.failedMillis = ports.nowMillis();
        }
    }

    private boolean isDecidedByMembers(KnownNode node) {
        return node == nodes.myself().primary() && electorate.doMembersVote();
    }

    /**
     * Handles a pong. A primary that still owns slots keeps its FAIL flag for a while, because its replicas may be
     * about to replace it. Members that decide themselves do not replace a primary that answers.
     */
    void answered(KnownNode node) {
        node.set(NodeFlag.SUSPECTED, false);
        if (node.is(NodeFlag.FAILED)) {
            long sinceMillis = ports.nowMillis() - node.failedMillis;
            if (!node.isVotingPrimary()
                    || isDecidedByMembers(node)
                    || sinceMillis > REPORT_TIMEOUTS * ports.settings().timeoutMillis()) {
                LOG.info("node is reachable again, FAIL cleared node={}", node);
                node.set(NodeFlag.FAILED, false);
            }
        }
    }

    /** Pings nodes that have not been heard from recently, and suspects those that do not respond. */
    void tick(boolean isSecond) {
        long now = ports.nowMillis();
        long timeout = ports.settings().timeoutMillis();
        if (isSecond) {
            pingOldestOfSome();
        }
        for (KnownNode node : nodes.others()) {
            if (node.is(NodeFlag.NO_ADDRESS) && node.isVotingPrimary() && now - node.heardMillis > timeout) {
                suspect(node); // It cannot be pinged, because another node has its address, but it needs a successor.
            }
            if (node.is(NodeFlag.HANDSHAKE) || node.is(NodeFlag.NO_ADDRESS)) {
                continue;
            }
            Link link = node.link;
            long silentMillis = now - node.heardMillis;
            boolean isWaited = node.pingSentMillis != 0;
            if (link != null
                    && isWaited
                    && now - link.createdMillis > timeout
                    && now - node.pingSentMillis > timeout / 2
                    && (silentMillis > timeout / 2 || link.wire() == null)) {
                node.unlink(); // Reconnect, in case only the connection is broken.
            } else if (link != null
                    && link.wire() != null
                    && !isWaited
                    && now - node.pongReceivedMillis > timeout / 2) {
                messenger.heartbeat(link, BusMessage.Type.PING);
            }
            if (isWaited && Math.min(now - node.pingSentMillis, silentMillis) > timeout) {
                suspect(node);
            }
        }
        KnownNode primary = nodes.myself().primary();
        if (primary != null
                && primary.isLost(now, timeout)
                && (isSecond || !primary.is(NodeFlag.FAILED))
                && electorate.isSuccessorWanted()) {
            fail(primary);
            messenger.fail(primary); // This is repeated, because the other shard cannot reach that verdict itself.
        }
        if (mustBroadcast) {
            // Send the failure report now, so that the other primaries need not wait for a random ping.
            mustBroadcast = false;
            nodes.others().stream()
                    .filter(node -> node.isVotingPrimary() && !node.isFailing())
                    .forEach(node -> messenger.heartbeat(node.link, BusMessage.Type.PONG));
        }
    }

    private void pingOldestOfSome() {
        List<KnownNode> others = nodes.others();
        KnownNode oldest = null;
        for (int i = 0; i < 5 && !others.isEmpty(); i++) {
            KnownNode node = others.get(ports.random().nextInt(others.size()));
            boolean canBe = node.link != null && node.pingSentMillis == 0 && !node.is(NodeFlag.HANDSHAKE);
            if (canBe && (oldest == null || oldest.pongReceivedMillis > node.pongReceivedMillis)) {
                oldest = node;
            }
        }
        if (oldest != null) {
            messenger.heartbeat(oldest.link, BusMessage.Type.PING);
        }
    }

    /** Recomputes the cluster state, which determines whether clients are served. */
    void evaluate() {
        State next = state();
        if (next != nodes.state()) {
            LOG.info("cluster state changed state={} before={}", next, nodes.state());
            nodes.state(next);
        }
    }

    private boolean isReachable(KnownNode node) {
        return !node.isFailing() && (node == nodes.myself() || node.heardMillis > awayMillis);
    }

    private State state() {
        int covered = 0;
        int voters = 0;
        int reachable = 0;
        for (KnownNode node : nodes.all()) {
            if (node.isVotingPrimary()) {
                voters++;
                reachable += isReachable(node) ? 1 : 0;
                covered += node.is(NodeFlag.FAILED) ? 0 : node.slots.cardinality();
            }
        }
        long now = ports.nowMillis();
        boolean hasMajority = electorate.doMembersVote()
                // A replica without an address is not pinged, and therefore never suspected.
                ? electorate.hasMajority(node -> isReachable(node) && !node.is(NodeFlag.NO_ADDRESS))
                : voters == 0 || reachable > voters / 2;
        if (isSilent || !hasMajority) {
            if (isSilent || now >= formingUntilMillis) {
                partitionedMillis = now;
            }
            return State.MINORITY;
        }
        if (voters == 0 || (covered < Topology.SLOTS && ports.settings().needsFullCoverage())) {
            return State.NOT_COVERED;
        }
        boolean isJustStarted = partitionedMillis - startedMillis < WRITABLE_AFTER_MILLIS;
        long rejoinMillis = isJustStarted
                ? MIN_REJOIN_MILLIS // There was no partition: the node was still connecting after startup.
                : Math.max(
                        MIN_REJOIN_MILLIS,
                        Math.min(MAX_REJOIN_MILLIS, ports.settings().timeoutMillis()));
        boolean isTooEarly = now - startedMillis < WRITABLE_AFTER_MILLIS || now - partitionedMillis < rejoinMillis;
        return nodes.state() != State.OK && nodes.myself().isPrimary() && isTooEarly ? State.JOINING : State.OK;
    }
}
