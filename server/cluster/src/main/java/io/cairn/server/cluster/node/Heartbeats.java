package io.cairn.server.cluster.node;

import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.bus.BusMessage;
import io.cairn.server.cluster.bus.BusMessage.Heartbeat;
import io.cairn.server.cluster.bus.Extensions;
import io.cairn.server.cluster.bus.Gossip;
import io.cairn.server.cluster.bus.Header;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles PING, PONG and MEET: the handshake between nodes, and the state and gossip that heartbeats carry.
 *
 * <p>A node added by CLUSTER MEET has a random ID until its first reply completes the handshake. All other nodes learn
 * of it through gossip.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}.</i>
 */
final class Heartbeats {
    private static final Logger LOG = LoggerFactory.getLogger(Heartbeats.class);
    private static final long MAX_CLOCK_SKEW_MILLIS = 500;
    private static final long MAX_FORGOTTEN_SECONDS = 60;

    /** Each node that passes a ban on rounds its duration up to whole seconds. */
    private static final long FORGOTTEN_ROUNDING_MILLIS = 2_000;

    private final KnownNodes nodes;
    private final NodePorts ports;
    private final Messenger messenger;
    private final FailureDetector detector;
    private final SlotClaims claims;

    /** The local address at which other nodes have reached this node since startup. */
    private String seenIp = "";

    Heartbeats(KnownNodes nodes, NodePorts ports, Messenger messenger, FailureDetector detector, SlotClaims claims) {
        this.nodes = nodes;
        this.ports = ports;
        this.messenger = messenger;
        this.detector = detector;
        this.claims = claims;
    }

    /**
     * @param known the sender, or null if it has not completed a handshake
     */
    void received(Link link, @Nullable KnownNode known, Heartbeat message) {
        Header header = message.header();
        KnownNode sender = known;
        if (message.type() != BusMessage.Type.PONG) {
            asked(link, sender, message);
        }
        KnownNode expected = link.node;
        if (link.isOutgoing && expected != null) {
            if (expected.is(NodeFlag.HANDSHAKE)) {
                if (sender != null) {
                    LOG.info("handshake reached a node that is already known node={}", sender);
                    moved(sender, header, expected.ip());
                    nodes.remove(expected);
                    return;
                }
                handshakeAnswered(expected, header);
                sender = expected;
            } else if (!expected.id().equals(header.sender())) {
                LOG.warn(
                        "a known node's address answered with a different node ID node={} id={}",
                        expected,
                        header.sender());
                expected.set(NodeFlag.NO_ADDRESS, true);
                expected.address("", 0, 0, 0);
                expected.unlink();
                return;
            }
            if (message.type() == BusMessage.Type.PONG) {
                expected.pongReceivedMillis = ports.nowMillis();
                expected.answeredPingMillis = Math.max(expected.answeredPingMillis, expected.pingSentMillis);
                expected.pingSentMillis = 0;
                detector.answered(expected);
            }
        }
        if (sender != null && sender != nodes.myself()) {
            learn(link, sender, message);
        }
    }

    /**
     * Updates this node's own address. The saved address is used only until another node connects, because this node
     * may have moved since it was saved.
     */
    void describeMyAddress() {
        NodeSettings settings = ports.settings();
        KnownNode myself = nodes.myself();
        String ownIp = seenIp.isEmpty() ? myself.ip() : seenIp;
        String ip = settings.ip().isEmpty() ? ownIp : settings.ip();
        myself.address(ip, settings.port(), settings.secondPort(), settings.busPort());
    }

    private void asked(Link link, @Nullable KnownNode sender, Heartbeat message) {
        Wire wire = link.wire();
        if (wire != null && !wire.localIp().isEmpty() && (message.type() == BusMessage.Type.MEET || seenIp.isEmpty())) {
            seenIp = wire.localIp();
            describeMyAddress();
        }
        if (sender == null && message.type() == BusMessage.Type.MEET && wire != null) {
            Header header = message.header();
            String ip = header.ip().isEmpty() ? wire.remoteIp() : header.ip();
            boolean isInProgress = nodes.all().stream()
                    .anyMatch(node -> node.is(NodeFlag.HANDSHAKE) && node.isAt(ip, header.port(), header.busPort()));
            if (!isInProgress) {
                KnownNode pending = nodes.add(KnownNodes.newId(ports.random()), ports.nowMillis());
                pending.set(NodeFlag.HANDSHAKE, true);
                pending.address(ip, header.port(), header.secondPort(), header.busPort());
            }
        }
        messenger.heartbeat(link, BusMessage.Type.PONG);
    }

    private void handshakeAnswered(KnownNode node, Header header) {
        nodes.rename(node, header.sender());
        node.readmittedMillis = nodes.unban(header.sender()) ? ports.nowMillis() : 0;
        node.set(NodeFlag.HANDSHAKE, false);
        node.isToMeet = false;
        node.heardMillis = ports.nowMillis();
        LOG.info("handshake completed node={} id={}", node, node.id());
    }

    private void learn(Link link, KnownNode sender, Heartbeat message) {
        Header header = message.header();
        sender.set(NodeFlag.NO_FAILOVER, header.flags().contains(NodeFlag.NO_FAILOVER));
        sender.foreign(!header.marks().contains(Header.Mark.MEMBER_ELECTIONS));
        Wire wire = link.wire();
        if (!link.isOutgoing && message.type() == BusMessage.Type.PING && wire != null) {
            moved(sender, header, wire.remoteIp());
        }
        // Its second port may have changed or still be unknown.
        if (sender.isAt(sender.ip(), header.port(), header.busPort())) {
            sender.address(sender.ip(), header.port(), header.secondPort(), header.busPort());
        }
        extensions(sender, header, message.extensions());
        role(sender, header);
        if (sender.isPrimary()) {
            claims.claimed(sender, header.configEpoch(), header.slots());
        }
        claims.correct(sender, sender.primary(), header.configEpoch(), header.slots());
        claims.resolveEpochCollision(sender, header.configEpoch());
        message.gossip().forEach(gossip -> gossip(sender, gossip));
    }

    /** Updates the address of a known node if it has changed. */
    private void moved(KnownNode sender, Header header, String seenIp) {
        String ip = header.ip().isEmpty() ? seenIp : header.ip();
        if (sender == nodes.myself() || sender.isAt(ip, header.port(), header.busPort())) {
            return;
        }
        LOG.info("node address changed node={} to={}:{}", sender, ip, header.port());
        sender.address(ip, header.port(), header.secondPort(), header.busPort());
        sender.set(NodeFlag.NO_ADDRESS, false);
        sender.unlink();
    }

    private void role(KnownNode sender, Header header) {
        String primaryId = header.primary();
        if (primaryId == null) {
            if (sender.isReplica()) {
                sender.configEpoch(header.configEpoch()); // nodes.conf lists a replica with the epoch of its primary.
            }
            sender.bePrimary();
            return;
        }
        KnownNode primary = nodes.find(primaryId);
        if (!sender.slots.isEmpty()) {
            passOn(sender, primary, header);
        }
        sender.beReplica(primary);
    }

    /**
     * Transfers the slots of a primary that has become a replica. Its message carries the slots and epoch of its new
     * primary, so the slots need not become unassigned in between.
     */
    private void passOn(KnownNode former, @Nullable KnownNode primary, Header header) {
        boolean isKnown = primary != null
                && (primary != nodes.myself() || primary.isPrimary())
                && primary != former
                && header.configEpoch() >= primary.configEpoch();
        BitSet passed = (BitSet) former.slots.clone();
        passed.and(header.slots());
        if (primary != null && isKnown && !passed.isEmpty()) {
            primary.bePrimary();
            primary.configEpoch(header.configEpoch());
            for (int slot = passed.nextSetBit(0); slot >= 0; slot = passed.nextSetBit(slot + 1)) {
                // The deletion would also remove new keys.
                boolean isEmptied = claims.isLost(slot) || claims.isDropping(slot);
                if (primary != nodes.myself() || !isEmptied) {
                    nodes.own(slot, primary);
                }
            }
        }
        nodes.ownAll(former, null);
        nodes.bind();
    }

    private void extensions(KnownNode sender, Header header, Extensions extensions) {
        sender.knowsExtensions = header.marks().contains(Header.Mark.EXTENSIONS);
        sender.hostname(extensions.hostname());
        if (extensions.shard() != null) {
            sender.shard(extensions.shard());
        }
        for (Extensions.Forgotten forgotten : extensions.forgotten()) {
            KnownNode node = nodes.find(forgotten.id());
            if (node != null
                    && node != nodes.myself()
                    && node != nodes.myPrimary()
                    && node != sender
                    && !nodes.mayTake(node)
                    && !isReadmitted(node, forgotten)) {
                LOG.info("node forgotten through gossip node={} by={}", node, sender);
                nodes.remove(node);
                long seconds = Math.max(1, Math.min(MAX_FORGOTTEN_SECONDS, forgotten.seconds()));
                nodes.ban(forgotten.id(), ports.nowMillis() + seconds * 1000);
            }
        }
    }

    /** Other nodes repeat a CLUSTER FORGET for a minute, which must not undo a later CLUSTER MEET. */
    private boolean isReadmitted(KnownNode node, Extensions.Forgotten forgotten) {
        long forgottenMillis = ports.nowMillis()
                - 1000 * (MAX_FORGOTTEN_SECONDS - Math.min(MAX_FORGOTTEN_SECONDS, forgotten.seconds()));
        return node.readmittedMillis != 0 && forgottenMillis < node.readmittedMillis + FORGOTTEN_ROUNDING_MILLIS;
    }

    private void gossip(KnownNode sender, Gossip gossip) {
        KnownNode about = nodes.find(gossip.id());
        boolean hasAddress =
                !gossip.flags().contains(NodeFlag.NO_ADDRESS) && !gossip.ip().isEmpty();
        boolean hasFailed =
                gossip.flags().contains(NodeFlag.FAILED) || gossip.flags().contains(NodeFlag.SUSPECTED);
        if (about == null) {
            if (hasAddress
                    && !gossip.flags().contains(NodeFlag.HANDSHAKE)
                    && !nodes.banned(ports.nowMillis()).containsKey(gossip.id())) {
                heardOf(gossip, sender);
            }
            return;
        }
        if (about == nodes.myself() || about.is(NodeFlag.HANDSHAKE)) {
            return;
        }
        if (sender.isPrimary()) {
            detector.reported(about, sender, hasFailed);
        }
        long ponged = ports.nowMillis() - (ports.clock().wallMillis() - gossip.pongReceivedSeconds() * 1000);
        if (!hasFailed
                && about.pingSentMillis == 0
                && about.reports.isEmpty()
                && ponged <= ports.nowMillis() + MAX_CLOCK_SKEW_MILLIS
                && ponged > about.pongReceivedMillis) {
            about.pongReceivedMillis = ponged;
        }
        boolean isElsewhere = !about.isAt(gossip.ip(), gossip.port(), gossip.busPort());
        if ((about.isFailing() || about.is(NodeFlag.NO_ADDRESS)) && hasAddress && !hasFailed && isElsewhere) {
            LOG.info(
                    "node address updated through gossip node={} to={}:{} by={}",
                    about,
                    gossip.ip(),
                    gossip.port(),
                    sender);
            about.address(gossip.ip(), gossip.port(), gossip.secondPort(), gossip.busPort());
            about.set(NodeFlag.NO_ADDRESS, false);
            about.unlink();
        }
    }

    private void heardOf(Gossip gossip, KnownNode by) {
        KnownNode node = nodes.add(gossip.id(), ports.nowMillis());
        node.mustLogIn(true);
        node.address(gossip.ip(), gossip.port(), gossip.secondPort(), gossip.busPort());
        if (gossip.flags().contains(NodeFlag.REPLICA)) {
            node.beReplica(null);
        } else {
            node.bePrimary();
        }
        node.heardMillis = ports.nowMillis();
        LOG.info("node discovered through gossip node={} by={}", node, by);
    }
}
