package io.cairn.server.cluster.node;

import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.BusMessage;
import io.cairn.server.cluster.bus.BusMessage.Fail;
import io.cairn.server.cluster.bus.BusMessage.Heartbeat;
import io.cairn.server.cluster.bus.BusMessage.Plain;
import io.cairn.server.cluster.bus.BusMessage.Publish;
import io.cairn.server.cluster.bus.BusMessage.ShardState;
import io.cairn.server.cluster.bus.BusMessage.Update;
import io.cairn.server.cluster.bus.Header;
import io.cairn.server.cluster.bus.PromotionReason;
import io.cairn.server.command.CommandException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state machine of a cluster node. Every event enters through a method of this class. After handling it, the
 * machine publishes the new topology, persists it, and only then sends messages.
 *
 * <p>A node that takes longer than {@code cluster-node-timeout} to load its data stops sending and answering messages, so
 * that it is failed over. So does a primary that cannot commit and answer, if it cannot hand over ({@link StepDown}).
 *
 * <p>The machine performs no I/O itself, so its callers never block for long: the {@code bus} thread, commands, and
 * threads that report completed work. Access to its components requires its lock, except for the message counters.
 *
 * <p><i>Guarded by itself.</i>
 */
public final class ClusterMachine {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterMachine.class);
    private static final int TICKS_PER_SECOND = 10;
    private static final long MIN_HANDSHAKE_MILLIS = 1_000;

    private final KnownNodes nodes;
    private final NodePorts ports;
    private final Consumer<Topology> published;
    private final ElectionBackoff backoff;
    private final PrimaryWatch watch;
    private final Messenger messenger;
    private final Electorate electorate;
    private final FailureDetector detector;
    private final Role role;
    private final SlotClaims claims;
    private final Heartbeats heartbeats;
    private final Votes votes;
    private final ManualFailover manualFailover;
    private final SuccessorOrder order;
    private final Resignation resignation;
    private final StepDown stepDown;
    private final ShardReports shard;
    private final ElectionGuard guard;
    private final FailoverElection election;
    private final ReplicaMigration migration;
    private final Operator operator;
    private final Map<String, Long> received = new ConcurrentHashMap<>();
    private long ticks;
    private long tickedMillis;
    private boolean isSilent;
    private volatile boolean doMembersVote;

    ClusterMachine(KnownNodes nodes, NodePorts ports, Consumer<Topology> published) {
        this.nodes = nodes;
        this.ports = ports;
        this.published = published;
        backoff = new ElectionBackoff(nodes, ports);
        watch = new PrimaryWatch(nodes, ports, backoff);
        messenger = new Messenger(nodes, ports, watch);
        electorate = new Electorate(nodes, ports, watch);
        detector = new FailureDetector(nodes, ports, messenger, electorate);
        role = new Role(nodes, ports, messenger);
        claims = new SlotClaims(nodes, ports, messenger, role);
        heartbeats = new Heartbeats(nodes, ports, messenger, detector, claims);
        votes = new Votes(nodes, ports, messenger);
        manualFailover = new ManualFailover(nodes, ports, messenger);
        shard = new ShardReports(nodes, ports, messenger, claims, role, backoff);
        order = new SuccessorOrder(ports);
        resignation = new Resignation(nodes, ports, electorate, manualFailover, shard, order);
        stepDown = new StepDown(nodes, ports, electorate, manualFailover, shard, order);
        guard = new ElectionGuard(nodes, ports, messenger, shard);
        election =
                new FailoverElection(nodes, ports, messenger, role, manualFailover, guard, electorate, backoff, order);
        role.onNewPrimary(election::primaryChanged);
        migration = new ReplicaMigration(nodes, ports, role, electorate);
        operator = new Operator(nodes, ports, messenger, role, claims, manualFailover, guard);
        describeMyself(); // Clients may ask for the address before the first tick.
    }

    KnownNodes nodes() {
        return nodes;
    }

    Messenger messenger() {
        return messenger;
    }

    Map<String, Long> received() {
        return Map.copyOf(received);
    }

    boolean areOpenSlotsReplicated() {
        return shard.areOpenSlotsReplicated();
    }

    List<String> awaitedNodes() {
        return election.awaited();
    }

    boolean doMembersVote() {
        return doMembersVote;
    }

    List<String> successors() {
        return resignation.successors();
    }

    PromotionReason promotionReason() {
        return role.promotionReason();
    }

    /** See {@link Resignation#begin}. */
    synchronized CompletableFuture<Boolean> resign() {
        detectStall();
        CompletableFuture<Boolean> outcome = resignation.begin();
        settle(false);
        return outcome;
    }

    /** Runs the callback once all binding changes are durable, and every possible successor will know the slots. */
    synchronized void whenReplicated(Runnable callback) {
        messenger.whenBound(() -> shard.whenReplicated(callback));
    }

    /** Runs an administrative operation. */
    synchronized void run(Consumer<Operator> operation) {
        detectStall();
        try {
            operation.accept(operator);
        } finally {
            settle(true);
        }
    }

    /** Publishes this node's address before the first tick. With {@code port 0}, it is known only once it is bound. */
    public synchronized void listening() {
        describeMyself();
        published.accept(nodes.topology());
    }

    /** Called when the data has finished loading. */
    synchronized void loaded() {
        boolean wasSilent = isSilent;
        if (wasSilent && !isSilent()) {
            detector.begin(); // It may have been failed over meanwhile, so treat this as a fresh start.
        }
        run(Operator::adoptKeys);
    }

    synchronized void groupCreated() {
        detector.groupCreated();
    }

    synchronized int failureReports(String id) {
        KnownNode node = nodes.find(id);
        if (node == null) {
            throw new CommandException("ERR Unknown node " + id);
        }
        return detector.reports(node);
    }

    /** Broadcasts a pub/sub message to all nodes, or to the nodes of this shard. */
    synchronized void publish(BusMessage.Type type, ByteBuffer channel, ByteBuffer text) {
        String shard = nodes.myself().shard();
        messenger.publish(
                type,
                channel,
                text,
                nodes.others().stream()
                        .filter(node -> !node.is(NodeFlag.HANDSHAKE))
                        .filter(node ->
                                type == BusMessage.Type.PUBLISH || node.shard().equals(shard))
                        .toList());
        settle(false);
    }

    /** Runs a completion callback from {@link NodePorts}. */
    synchronized void resume(Runnable callback) {
        detectStall();
        callback.run();
        continueCandidacy();
        settle(false);
    }

    /** Lets a candidate request votes as soon as its shard is fenced, rather than at the next tick. */
    private void continueCandidacy() {
        if (shard.candidacy() != null && !isSilent()) {
            election.tick();
        }
    }

    /**
     * Detects, on the first event after it, a process stall longer than the node timeout. This node may have been
     * failed over, and must not serve clients until it has heard from the other nodes.
     */
    private void detectStall() {
        long now = ports.nowMillis();
        if (tickedMillis != 0 && now - tickedMillis > ports.settings().timeoutMillis()) {
            LOG.warn("this process was stalled for {} ms, longer than cluster-node-timeout", now - tickedMillis);
            tickedMillis = now;
            detector.wasAway();
        }
    }

    private void settle(boolean reevaluates) {
        if (!ports.isLoading()) {
            claims.holdEmptying();
        }
        boolean isChanged = nodes.takeChanged();
        shard.settle(isChanged || reevaluates);
        isChanged |= nodes.takeChanged();
        boolean isBinding = nodes.takeBinding();
        if (isChanged || reevaluates) {
            if (doMembersVote != electorate.doMembersVote()) {
                doMembersVote = !doMembersVote;
                LOG.info("failover voters of this shard changed voters={}", doMembersVote ? "members" : "primaries");
                if (!doMembersVote && electorate.hasTooFewPrimaries()) {
                    LOG.warn("this shard can no longer fail over by itself, which needs three eligible Cairn nodes");
                }
            }
            detector.evaluate();
            isChanged |= nodes.takeChanged();
        }
        if (isChanged) {
            published.accept(nodes.topology());
            messenger.changed(isBinding);
        }
        if (!ports.isLoading()) {
            claims.dropLost();
        }
        if (isSilent()) {
            messenger.discard();
        } else {
            messenger.flush();
        }
    }

    /** Runs the periodic work. Must be called ten times per second. */
    public synchronized void tick() {
        boolean isSecond = ++ticks % TICKS_PER_SECOND == 0;
        messenger.save(isSecond && !backoff.isSlowElection());
        detectStall();
        long now = ports.nowMillis();
        long timeout = ports.settings().timeoutMillis();
        if (tickedMillis == 0) {
            detector.begin();
        }
        tickedMillis = now;
        order.tick();
        stepDown.tick();
        if (isSilent()) {
            settle(true);
            return;
        }
        describeMyself();
        for (KnownNode node : nodes.others()) {
            if (node.is(NodeFlag.HANDSHAKE) && now - node.createdMillis > Math.max(timeout, MIN_HANDSHAKE_MILLIS)) {
                LOG.info("cluster handshake timed out node={}", node);
                nodes.remove(node);
            } else if (node.link == null
                    && !node.is(NodeFlag.NO_ADDRESS)
                    && !node.ip().isEmpty()) {
                connect(node, now);
            }
        }
        watch.tick();
        backoff.tick();
        detector.tick(isSecond);
        role.followData();
        manualFailover.tick();
        resignation.tick();
        election.tick();
        shard.tick(isSecond);
        migration.tick();
        settle(true);
    }

    /** Saves the complete cluster configuration on a clean shutdown. */
    public synchronized void end() {
        messenger.save(true);
    }

    private boolean isSilent() {
        boolean loadsTooLong =
                ports.isLoading() && ports.stalledMillis() > ports.settings().timeoutMillis();
        if (isSilent != (loadsTooLong || stepDown.isSilent())) {
            isSilent = !isSilent;
            if (loadsTooLong) {
                LOG.warn(
                        "still loading data after {} ms: this node stops responding on the cluster bus",
                        ports.stalledMillis());
            } else if (isSilent) {
                LOG.warn("no replica has taken over: this node stops responding on the cluster bus");
            } else {
                LOG.info("this node resumes responding on the cluster bus");
            }
            // The others then ping at once, which starts their timeout, or replaces a ping that got no reply.
            nodes.others().forEach(KnownNode::disconnect);
            detector.isSilent(isSilent);
        }
        return isSilent;
    }

    private void describeMyself() {
        NodeSettings settings = ports.settings();
        KnownNode myself = nodes.myself();
        heartbeats.describeMyAddress();
        myself.hostname(settings.hostname());
        myself.set(NodeFlag.NO_FAILOVER, settings.neverFailsOver());
        myself.offset = ports.offset();
    }

    private void connect(KnownNode node, long now) {
        Link link = new Link(true, node, now);
        node.link = link;
        if (node.pingSentMillis == 0) {
            node.pingSentMillis = now; // A failure to connect counts as an unanswered ping.
        }
        ports.connect(link, node.ip(), node.busPort());
    }

    /** Called when an inbound connection has been accepted. */
    public synchronized Link accepted(Wire wire) {
        Link link = new Link(false, null, ports.nowMillis());
        link.open(wire);
        return link;
    }

    /** Called when an outgoing connection has been established. */
    public synchronized void opened(Link link, Wire wire) {
        link.open(wire);
        KnownNode node = link.node;
        if (node != null && node.link == link) {
            long before = node.pingSentMillis;
            messenger.heartbeat(link, node.isToMeet ? BusMessage.Type.MEET : BusMessage.Type.PING);
            node.pingSentMillis = before == 0 ? node.pingSentMillis : before;
        }
        settle(false);
    }

    /** Called when a connection has closed or could not be established. */
    public synchronized void closed(Link link) {
        link.close();
        KnownNode node = link.node;
        if (node != null && node.link == link) {
            node.link = null;
        }
        if (node != null && node.inbound == link) {
            node.inbound = null;
        }
    }

    /** Returns whether the sender is a known node, and may therefore send pub/sub messages. */
    public synchronized boolean isKnown(String sender) {
        return nodes.find(sender) != null;
    }

    /** Returns the ID of the node that this one has opened a link to, or null for an inbound link. */
    public synchronized @Nullable String targetOf(Link link) {
        KnownNode node = link.node;
        return link.isOutgoing && node != null ? node.id() : null;
    }

    /** Returns whether the node is a member that has joined without a login, and has never logged in since. */
    public synchronized boolean isExemptFromLogin(String id) {
        KnownNode node = nodes.find(id);
        return node != null && isExemptFromLogin(node);
    }

    private boolean isExemptFromLogin(KnownNode node) {
        return node != nodes.myself() && !node.is(NodeFlag.HANDSHAKE) && !node.mustLogIn();
    }

    /** Returns the IDs of the members that are {@linkplain #isExemptFromLogin(String) exempt from the login}. */
    public synchronized List<String> exemptFromLogin() {
        return nodes.all().stream()
                .filter(this::isExemptFromLogin)
                .map(KnownNode::id)
                .toList();
    }

    /** Records whether a node has been admitted with a login or without one. Returns false if it is no member. */
    public synchronized boolean recordLogin(String id, boolean hasLoggedIn) {
        KnownNode node = nodes.find(id);
        if (node != null && node != nodes.myself()) {
            node.mustLogIn(hasLoggedIn);
            settle(false);
        }
        return node != null;
    }

    /** Handles a message from another node. */
    public synchronized void received(Link link, BusMessage message) {
        detectStall();
        if ((isSilent() && ports.isLoading()) || link.isClosed()) {
            return;
        }
        received.merge(Messenger.name(message.type()), 1L, Long::sum);
        Header header = message.header();
        KnownNode sender = nodes.find(header.sender());
        if (sender != null && sender != nodes.myself()) {
            if (!link.isOutgoing && !mayUseId(link, sender, header)) {
                link.close();
                settle(false);
                return;
            }
            if (hasForgottenEpoch(sender, header)) {
                return;
            }
            heard(link, sender, header);
            if (!(message instanceof ShardState)) { // These are so frequent that they would hide a broken link.
                sender.heardMillis = ports.nowMillis();
            }
        }
        if (message instanceof Heartbeat heartbeat) {
            heartbeats.received(link, sender, heartbeat);
        } else if (sender != null && sender != nodes.myself()) {
            handle(sender, message);
        }
        settle(false);
    }

    /**
     * Returns whether the process on an inbound link counts as the sender. A process at another address does so only once
     * the connected one has failed to answer a ping. A copy of a running node therefore never reaches a majority.
     */
    private boolean mayUseId(Link link, KnownNode sender, Header header) {
        Link first = sender.inbound;
        if (link == first) {
            if (link.contestedMillis != 0 && !link.hasCopy) {
                link.hasCopy = true;
                LOG.warn(
                        "two running processes have one node ID, and only the first one counts; start the copy with an empty directory node={}",
                        sender);
            }
            link.contestedMillis = 0;
            return true;
        }
        Wire wire = link.wire();
        link.origin = (wire == null ? "" : wire.remoteIp()) + "@" + header.busPort();
        if (first == null || first.isClosed() || first.origin.equals(link.origin)) {
            return true;
        }
        if (first.contestedMillis == 0) {
            first.contestedMillis = ports.nowMillis();
            messenger.heartbeat(first, BusMessage.Type.PING);
        }
        return ports.nowMillis() - first.contestedMillis > ports.settings().timeoutMillis() / 2;
    }

    /**
     * Returns whether a primary reports an earlier config epoch than it has had, as it does with a restored
     * {@code nodes.conf}. It no longer knows its role and its slots, so it is ignored until a replica has replaced it.
     */
    private boolean hasForgottenEpoch(KnownNode sender, Header header) {
        return header.configEpoch() < sender.configEpoch()
                && sender.isVotingPrimary()
                && nodes.replicasOf(sender).stream()
                        .anyMatch(replica -> !replica.isFailing() && !replica.is(NodeFlag.NO_FAILOVER));
    }

    private void heard(Link link, KnownNode sender, Header header) {
        if (!link.isOutgoing && link.node != sender) {
            if (link.node != null && link.node.inbound == link) {
                link.node.inbound = null; // The peer's node ID has changed.
            }
            Link former = sender.inbound;
            sender.inbound = link;
            link.node = sender;
            if (former != null) {
                former.close();
            }
        }
        sender.offset = header.offset();
        sender.canLead = !header.marks().contains(Header.Mark.UNWRITABLE);
        sender.knownEpoch = header.currentEpoch();
        if (header.currentEpoch() > nodes.currentEpoch()) {
            nodes.currentEpoch(header.currentEpoch());
            nodes.bind();
        }
        if (header.primary() == null && header.configEpoch() > sender.configEpoch()) {
            sender.configEpoch(header.configEpoch());
        }
        KnownNode primary = nodes.myself().primary();
        boolean seeksSuccessor = header.marks().contains(Header.Mark.SEEKS_SUCCESSOR)
                && primary != null
                && primary.id().equals(header.primary());
        sender.seekingMillis = seeksSuccessor ? ports.nowMillis() : 0;
        watch.heard(sender, header);
        manualFailover.heard(sender, header);
    }

    private void handle(KnownNode sender, BusMessage message) {
        switch (message) {
            case Fail fail -> {
                @Nullable KnownNode failed = nodes.find(fail.failed());
                if (failed != null) {
                    detector.fail(failed);
                }
            }
            case Update update -> update(update);
            case Publish publish ->
                ports.deliver(publish.type() == BusMessage.Type.PUBLISHSHARD, publish.channel(), publish.text());
            case ShardState state -> {
                shard.received(sender, state);
                continueCandidacy();
            }
            case Plain plain -> {
                switch (plain.type()) {
                    case AUTH_REQUEST -> votes.asked(sender, plain.header());
                    case AUTH_ACK -> election.voted(sender, plain.header());
                    case MFSTART -> {
                        manualFailover.asked(sender, plain.header());
                        election.tick();
                    }
                    default -> throw new IllegalStateException("no handler for " + plain.type());
                }
            }
            case Heartbeat _ -> {} // handled before its sender is known
        }
    }

    private void update(Update update) {
        KnownNode owner = nodes.find(update.owner());
        if (owner != null && owner != nodes.myself() && update.configEpoch() > owner.configEpoch()) {
            owner.bePrimary();
            owner.configEpoch(update.configEpoch());
            claims.claimed(owner, update.configEpoch(), update.slots());
        }
    }
}
