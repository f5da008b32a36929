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

    private final Members members;
    private final NodePorts ports;
    private final Messenger messenger;
    private final Electorate electorate;
    private long startedMillis;
    private long partitionedMillis;
    private long awayMillis;
    private boolean mustBroadcast;
    private boolean isSilent;

    FailureDetector(Members members, NodePorts ports, Messenger messenger, Electorate electorate) {
        this.members = members;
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

    /** Records whether this node has stopped responding on the bus. */
    void isSilent(boolean now) {
        isSilent = now;
        wasAway();
    }

    /** Records that this node was unresponsive for long enough to have been failed over. */
    void wasAway() {
        partitionedMillis = ports.nowMillis();
        awayMillis = partitionedMillis; // Only nodes heard from after this count toward the majority.
        members.state(State.JOINING);
        members.others().forEach(member -> member.heardMillis = partitionedMillis);
    }

    void suspect(Member member) {
        if (!member.isFailing()) {
            LOG.info("node is not responding, marked as PFAIL node={}", member);
            member.set(NodeFlag.SUSPECTED, true);
            mustBroadcast = true;
            evaluate(member);
        }
    }

    /** Adds or removes another primary's failure report about a node. */
    void reported(Member about, Member by, boolean hasFailed) {
        if (hasFailed) {
            if (about.reports.put(by, ports.nowMillis()) == null) {
                LOG.debug("node {} reports node {} as unreachable", by, about);
            }
            evaluate(about);
        } else {
            about.reports.remove(by);
        }
    }

    int reports(Member about) {
        long oldest = ports.nowMillis() - REPORT_TIMEOUTS * ports.settings().timeoutMillis();
        about.reports.values().removeIf(at -> at < oldest);
        return (int) about.reports.keySet().stream().filter(Member::isVoter).count();
    }

    private void evaluate(Member member) {
        if (!member.is(NodeFlag.SUSPECTED)) {
            return;
        }
        int votes = reports(member) + (members.myself().isVoter() ? 1 : 0);
        if (votes >= members.majority()) {
            fail(member);
            messenger.fail(member);
        }
    }

    /** Marks a node as failed, after the majority has agreed. */
    void fail(Member member) {
        boolean isByMembers = isDecidedByMembers(member);
        if (isByMembers && !member.isLost(ports.nowMillis(), ports.settings().timeoutMillis())) {
            return; // The sender may be a former primary that considers itself the majority.
        }
        if (member != members.myself() && !member.is(NodeFlag.FAILED)) {
            LOG.warn(
                    "node is unreachable for a majority of {}, marked as FAIL node={} slots={}",
                    isByMembers ? "its shard" : "primaries",
                    member,
                    member.slots.cardinality());
            member.set(NodeFlag.FAILED, true);
            member.set(NodeFlag.SUSPECTED, false);
            member.failedMillis = ports.nowMillis();
        }
    }

    private boolean isDecidedByMembers(Member member) {
        return member == members.myself().primary() && electorate.isByMembers();
    }

    /**
     * Handles a pong. A primary that still owns slots keeps its FAIL flag for a while, because its replicas may be
     * about to replace it. Members that decide themselves do not replace a primary that answers.
     */
    void answered(Member member) {
        member.set(NodeFlag.SUSPECTED, false);
        if (member.is(NodeFlag.FAILED)) {
            long sinceMillis = ports.nowMillis() - member.failedMillis;
            if (!member.isVoter()
                    || isDecidedByMembers(member)
                    || sinceMillis > REPORT_TIMEOUTS * ports.settings().timeoutMillis()) {
                LOG.info("node is reachable again, FAIL cleared node={}", member);
                member.set(NodeFlag.FAILED, false);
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
        for (Member member : members.others()) {
            if (member.is(NodeFlag.NO_ADDRESS) && member.isVoter() && now - member.heardMillis > timeout) {
                suspect(member); // It cannot be pinged, because another node has its address, but it needs a successor.
            }
            if (member.is(NodeFlag.HANDSHAKE) || member.is(NodeFlag.NO_ADDRESS)) {
                continue;
            }
            Link link = member.link;
            long silentMillis = now - member.heardMillis;
            boolean isWaited = member.pingSentMillis != 0;
            if (link != null
                    && isWaited
                    && now - link.createdMillis > timeout
                    && now - member.pingSentMillis > timeout / 2
                    && (silentMillis > timeout / 2 || link.wire() == null)) {
                member.unlink(); // Reconnect, in case only the connection is broken.
            } else if (link != null
                    && link.wire() != null
                    && !isWaited
                    && now - member.pongReceivedMillis > timeout / 2) {
                messenger.heartbeat(link, BusMessage.Type.PING);
            }
            if (isWaited && Math.min(now - member.pingSentMillis, silentMillis) > timeout) {
                suspect(member);
            }
        }
        Member primary = members.myself().primary();
        if (primary != null && (isSecond || !primary.is(NodeFlag.FAILED)) && electorate.isSuccessorWanted()) {
            fail(primary);
            messenger.fail(primary); // This is repeated, because the other shard cannot reach that verdict itself.
        }
        if (mustBroadcast) {
            // Send the failure report now, so that the other primaries need not wait for a random ping.
            mustBroadcast = false;
            members.others().stream()
                    .filter(member -> member.isVoter() && !member.isFailing())
                    .forEach(member -> messenger.heartbeat(member.link, BusMessage.Type.PONG));
        }
    }

    private void pingOldestOfSome() {
        List<Member> others = members.others();
        Member oldest = null;
        for (int i = 0; i < 5 && !others.isEmpty(); i++) {
            Member member = others.get(ports.random().nextInt(others.size()));
            boolean canBe = member.link != null && member.pingSentMillis == 0 && !member.is(NodeFlag.HANDSHAKE);
            if (canBe && (oldest == null || oldest.pongReceivedMillis > member.pongReceivedMillis)) {
                oldest = member;
            }
        }
        if (oldest != null) {
            messenger.heartbeat(oldest.link, BusMessage.Type.PING);
        }
    }

    /** Recomputes the cluster state, which determines whether clients are served. */
    void evaluate() {
        State next = state();
        if (next != members.state()) {
            LOG.info("cluster state changed state={} before={}", next, members.state());
            members.state(next);
        }
    }

    private boolean isReachable(Member member) {
        return !member.isFailing() && (member == members.myself() || member.heardMillis > awayMillis);
    }

    private State state() {
        int covered = 0;
        int voters = 0;
        int reachable = 0;
        for (Member member : members.all()) {
            if (member.isVoter()) {
                voters++;
                reachable += isReachable(member) ? 1 : 0;
                covered += member.is(NodeFlag.FAILED) ? 0 : member.slots.cardinality();
            }
        }
        long now = ports.nowMillis();
        boolean hasMajority = electorate.isByMembers()
                // A replica without an address is not pinged, and therefore never suspected.
                ? electorate.hasMajority(member -> isReachable(member) && !member.is(NodeFlag.NO_ADDRESS))
                : voters == 0 || reachable > voters / 2;
        if (isSilent || !hasMajority) {
            partitionedMillis = now;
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
        return members.state() != State.OK && members.myself().isPrimary() && isTooEarly ? State.JOINING : State.OK;
    }
}
