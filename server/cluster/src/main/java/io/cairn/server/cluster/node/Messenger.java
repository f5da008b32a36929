package io.cairn.server.cluster.node;

import io.cairn.replication.peer.Protocol;
import io.cairn.replication.quorum.Report;
import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.BusMessage;
import io.cairn.server.cluster.bus.BusMessage.Fail;
import io.cairn.server.cluster.bus.BusMessage.Heartbeat;
import io.cairn.server.cluster.bus.BusMessage.Plain;
import io.cairn.server.cluster.bus.BusMessage.Publish;
import io.cairn.server.cluster.bus.BusMessage.ShardState;
import io.cairn.server.cluster.bus.BusMessage.Update;
import io.cairn.server.cluster.bus.Extensions;
import io.cairn.server.cluster.bus.Gossip;
import io.cairn.server.cluster.bus.Header;
import io.cairn.server.cluster.bus.Header.Mark;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Builds and sends this node's bus messages. Messages are queued until the current handler has returned and all binding
 * changes are durable, so that no node ever sees a vote that a crash could erase.
 *
 * <p><i>Guarded by the node's {@link ClusterMachine}</i>, except for the counters.
 */
final class Messenger {
    private static final int MIN_GOSSIP = 3;
    private static final int GOSSIP_SHARE = 10;
    private static final int MAX_FORGOTTEN = 1000;
    private static final int MAX_QUEUED = 16_384;

    private record Outgoing(Link link, BusMessage message) {}

    private record Waiting(long save, Runnable callback) {}

    private final KnownNodes nodes;
    private final NodePorts ports;
    private final PrimaryWatch watch;
    private final ArrayDeque<Outgoing> outbox = new ArrayDeque<>();
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private final Map<String, Long> sent = new ConcurrentHashMap<>();
    private long savesBegun;
    private long savesDone;
    private long saveNeeded;
    private boolean isUnsaved;
    private boolean isHidden;

    /** Whether this primary has paused writes for a manual failover. */
    boolean isPaused;

    Messenger(KnownNodes nodes, NodePorts ports, PrimaryWatch watch) {
        this.watch = watch;
        this.nodes = nodes;
        this.ports = ports;
    }

    /** Returns the number of messages sent, by type as named in CLUSTER INFO. */
    Map<String, Long> sent() {
        return Map.copyOf(sent);
    }

    static String name(BusMessage.Type type) {
        return switch (type) {
            case PING -> "ping";
            case PONG -> "pong";
            case MEET -> "meet";
            case FAIL -> "fail";
            case PUBLISH -> "publish";
            case PUBLISHSHARD -> "publishshard";
            case AUTH_REQUEST -> "auth-req";
            case AUTH_ACK -> "auth-ack";
            case UPDATE -> "update";
            case MFSTART -> "mfstart";
            case MODULE -> "module";
        };
    }

    /**
     * Records a change of the cluster state. It is saved asynchronously at the next tick, together with other changes;
     * a binding change is saved immediately, before any further message is sent.
     */
    void changed(boolean isBinding) {
        isUnsaved = true;
        isHidden = true;
        if (isBinding) {
            save(false);
            saveNeeded = savesBegun;
        }
    }

    /** Saves the cluster state if it has changed. With {@code shows}, {@code nodes.conf} itself is rewritten. */
    void save(boolean shows) {
        if (shows ? !isHidden : !isUnsaved) {
            return;
        }
        isUnsaved = false;
        isHidden = !shows;
        long number = ++savesBegun;
        ports.save(NodesText.write(nodes, ports.settings().isSecure(), ports.clock()), shows, () -> {
            savesDone = Math.max(savesDone, number);
            while (!waiting.isEmpty() && waiting.element().save <= savesDone) {
                waiting.remove().callback.run();
            }
        });
    }

    /** Runs the callback once {@code nodes.conf} contains all changes so far. */
    void whenSaved(Runnable callback) {
        save(true);
        whenDone(savesBegun, callback);
    }

    /** Runs the callback once all changes so far are durable. */
    void whenKept(Runnable callback) {
        save(false);
        whenDone(savesBegun, callback);
    }

    /** Runs the callback once all binding changes so far are durable. */
    void whenBound(Runnable callback) {
        whenDone(saveNeeded, callback);
    }

    /** Runs the callback once all binding changes so far are durable and all others would survive a process crash. */
    void whenNoted(Runnable callback) {
        if (savesDone >= saveNeeded && isUnsaved) {
            ports.note(NodesText.write(nodes, ports.settings().isSecure(), ports.clock()), callback);
        } else {
            whenBound(callback);
        }
    }

    private void whenDone(long save, Runnable callback) {
        if (savesDone >= save) {
            callback.run();
        } else {
            waiting.add(new Waiting(save, callback));
        }
    }

    /** Sends the queued messages unless a binding change is still being saved. */
    void flush() {
        while (savesDone >= saveNeeded && !outbox.isEmpty()) {
            Outgoing outgoing = outbox.remove();
            Wire wire = outgoing.link.wire();
            if (wire != null) {
                sent.merge(name(outgoing.message.type()), 1L, Long::sum);
                wire.send(outgoing.message);
            }
        }
    }

    /** Drops the queued messages. */
    void discard() {
        outbox.clear();
    }

    private void send(@Nullable Link link, BusMessage message) {
        if (link != null && link.wire() != null && outbox.size() < MAX_QUEUED) {
            outbox.add(new Outgoing(link, message));
        }
    }

    /** Sends a PING, PONG or MEET. */
    void heartbeat(@Nullable Link link, BusMessage.Type type) {
        if (link == null) {
            return;
        }
        KnownNode to = link.node;
        if (to != null && link.isOutgoing && type != BusMessage.Type.PONG) {
            to.pingSentMillis = ports.nowMillis();
        }
        send(link, new Heartbeat(type, header(Set.of()), gossip(to), extensions(to)));
    }

    /** Sends an unsolicited PONG, so that the nodes learn of a change immediately. */
    void broadcastPong(Collection<KnownNode> to) {
        to.forEach(node -> heartbeat(node.link, BusMessage.Type.PONG));
    }

    void fail(KnownNode failed) {
        Fail message = new Fail(header(Set.of()), failed.id());
        nodes.others().forEach(node -> send(node.link, message));
    }

    void update(KnownNode to, KnownNode owner) {
        BitSet slots = (BitSet) owner.slots.clone();
        slots.andNot(nodes.doubtful);
        send(to.link, new Update(header(Set.of()), owner.configEpoch(), owner.id(), slots));
    }

    /** Sends an AUTH_REQUEST. */
    void requestVotes(Set<Mark> marks, Collection<KnownNode> to) {
        Plain message = new Plain(BusMessage.Type.AUTH_REQUEST, header(marks));
        to.forEach(node -> send(node.link, message));
    }

    /** Sends an AUTH_ACK or MFSTART. */
    void plain(KnownNode to, BusMessage.Type type) {
        send(to.link, new Plain(type, header(Set.of())));
    }

    void shardState(Report report, boolean isCandidate, Collection<KnownNode> to) {
        Header header = header(Set.of());
        header.slots().andNot(nodes.doubtful); // Another replica learns the primary's own claim from this message.
        ShardState message = new ShardState(header, report, isCandidate, nodes.replicated);
        to.forEach(node -> send(node.link, message));
    }

    void publish(BusMessage.Type type, ByteBuffer channel, ByteBuffer text, Collection<KnownNode> to) {
        Publish message = new Publish(type, header(Set.of()), channel, text);
        to.forEach(node -> send(node.link, message));
    }

    private Header header(Set<Mark> more) {
        KnownNode myself = nodes.myself();
        KnownNode primary = nodes.myPrimary();
        NodeSettings settings = ports.settings();
        EnumSet<Mark> marks = EnumSet.of(Mark.EXTENSIONS, Mark.MEMBER_ELECTIONS);
        marks.addAll(more);
        if (isPaused) {
            marks.add(Mark.PAUSED);
        }
        // With N above 0, the primary learns from the reports which replicas have its data.
        if (!ports.canLead() || (ports.isOutOfSync() && !ports.report().isSynchronous())) {
            marks.add(Mark.UNWRITABLE);
        }
        if (myself.isPrimary() && !ports.isLoading() && !ports.isWaiting()) {
            marks.add(Mark.READY);
        }
        if (myself.isPrimary() && nodes.state() == Topology.State.MINORITY) {
            marks.add(Mark.ISOLATED);
        }
        if (watch.seeksSuccessor()) {
            marks.add(Mark.SEEKS_SUCCESSOR);
        }
        BitSet slots = primary == null ? new BitSet() : (BitSet) primary.slots.clone();
        nodes.given
                .keySet()
                .forEach(slots::clear); // Otherwise a later epoch of this node would override the new owner's claim.
        return new Header(
                myself.id(),
                nodes.currentEpoch(),
                myself.configEpoch(),
                ports.offset(),
                slots,
                myself.isReplica() && primary != null ? primary.id() : null,
                settings.ip(),
                settings.port(),
                settings.secondPort(),
                settings.busPort(),
                myself.flags(),
                nodes.state() == Topology.State.OK,
                marks,
                Protocol.CURRENT);
    }

    /** Selects some random nodes, plus all suspected nodes so that failure reports spread quickly. */
    private List<Gossip> gossip(@Nullable KnownNode to) {
        Set<KnownNode> chosen = new LinkedHashSet<>();
        List<KnownNode> known = new ArrayList<>();
        for (KnownNode node : nodes.others()) {
            if (node == to || node.is(NodeFlag.HANDSHAKE)) {
                continue;
            }
            if (node.is(NodeFlag.SUSPECTED)) {
                chosen.add(node);
            } else if (!node.is(NodeFlag.NO_ADDRESS) && (node.link != null || !node.slots.isEmpty())) {
                known.add(node);
            }
        }
        int wanted = Math.min(known.size(), Math.max(MIN_GOSSIP, nodes.all().size() / GOSSIP_SHARE));
        for (int i = 0; i < wanted; i++) {
            chosen.add(known.remove(ports.random().nextInt(known.size())));
        }
        return chosen.stream().map(this::entry).toList();
    }

    private Gossip entry(KnownNode about) {
        return new Gossip(
                about.id(),
                about.pingSentTimestamp(ports.clock()) / 1000,
                about.pongReceivedTimestamp(ports.clock()) / 1000,
                about.ip(),
                about.port(),
                about.secondPort(),
                about.busPort(),
                about.flags());
    }

    private Extensions extensions(@Nullable KnownNode to) {
        String hostname = ports.settings().hostname();
        if (to == null || !to.knowsExtensions) {
            return new Extensions(hostname, null, List.of());
        }
        long now = ports.nowMillis();
        List<Extensions.Forgotten> forgotten = nodes.banned(now).entrySet().stream()
                .limit(MAX_FORGOTTEN)
                .map(entry -> new Extensions.Forgotten(entry.getKey(), (entry.getValue() - now + 999) / 1000))
                .toList();
        return new Extensions(hostname, nodes.myself().shard(), forgotten);
    }
}
