package io.cairn.server.cluster.service;

import io.cairn.engine.Engine;
import io.cairn.engine.StorageWatch;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.time.Clock;
import io.cairn.replication.EngineNode;
import io.cairn.replication.QuorumSettings;
import io.cairn.replication.Replication;
import io.cairn.replication.quorum.Epoch;
import io.cairn.replication.quorum.Report;
import io.cairn.replication.quorum.Survival;
import io.cairn.replication.replica.CatchUp;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.server.acl.Users;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterNode;
import io.cairn.server.cluster.SlotData;
import io.cairn.server.cluster.Topology;
import io.cairn.server.cluster.bus.PromotionReason;
import io.cairn.server.cluster.bus.Standing;
import io.cairn.server.cluster.client.GroupData;
import io.cairn.server.cluster.client.KeyspaceSlots;
import io.cairn.server.cluster.node.Link;
import io.cairn.server.cluster.node.NodeControl;
import io.cairn.server.cluster.node.NodePorts;
import io.cairn.server.cluster.node.NodeSettings;
import io.cairn.server.cluster.node.Promotion;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.config.TlsDirectives;
import io.cairn.server.execution.Pause;
import io.cairn.server.heap.ClientBudget;
import io.cairn.server.info.InfoSection;
import io.cairn.server.net.LoopWatch;
import io.cairn.server.peers.SourceAddress;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.pubsub.Message;
import io.cairn.server.session.Topic;
import io.cairn.server.tls.Tls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this server as a cluster node.
 *
 * <p>The state machine only makes decisions, on the {@code bus} thread and on the threads of commands. The resulting
 * changes to the data must wait for client batches, so they run sequentially on the {@code cluster-role} thread.
 *
 * <p>Life cycle: construct it before replication, whose role it sets. Call {@link #start} before loading the data, so
 * that other nodes know that this one is back; {@link #loaded} once the data is loaded and replication is running; and
 * {@link #close} before closing the engine.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ClusterService implements NodePorts, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterService.class);
    private static final long TICK_MILLIS = 100;
    private static final long DROP_PAUSE_MILLIS = 4;
    private static final long DROP_RETRY_MILLIS = 1_000;
    private static final long COPY_RETRY_MILLIS = 10_000;
    private static final long STORAGE_RETRY_MILLIS = 1_000;

    /** A sick primary may itself break the link to its replica, and needs up to this many node timeouts to step down. */
    private static final int LINK_DOWN_TIMEOUTS = 3;

    private static final long NEVER_MILLIS = Long.MAX_VALUE / 4;

    private final Configuration configuration;
    private final ClusterSettings directives;
    private final Engine engine;
    private final Supplier<Replication> replication;
    private final Broker broker;
    private final Pause pause;
    private final LoopWatch loops;
    private final SlotData slots;
    private final NodesFile file;
    private final BusNetwork network;
    private final NodeControl control;
    private final BusAdmission admission;
    private final MemberChecks memberChecks;
    private final boolean isGroup;
    private final GroupBus groupBus = new GroupBus(() -> control().topology(), this::nowMillis);
    private volatile Runnable beforeFollowing = () -> {};
    private final AtomicLong roleChanges = new AtomicLong();
    private volatile boolean isLoading = true;
    private volatile long startedMillis;
    private final RoleThread role = new RoleThread();
    private final RoleHandover handover;

    /**
     * Reads {@code nodes.conf} and sets the {@code replicaof} directive accordingly.
     *
     * @param heapBudget the heap budget that bus connections share with clients
     * @param maxUnidentified the maximum number of unidentified bus connections
     * @param tls used if the cluster bus is configured for TLS
     * @throws IOException if the file is corrupt or in use
     */
    public ClusterService(
            Configuration configuration,
            Engine engine,
            Supplier<Replication> replication,
            Users users,
            Broker broker,
            Pause pause,
            LoopWatch loops,
            ClientBudget heapBudget,
            int maxUnidentified,
            Tls tls)
            throws IOException {
        this.configuration = configuration;
        this.engine = engine;
        this.startedMillis = engine.clock().monotonicMillis();
        this.replication = replication;
        this.broker = broker;
        this.pause = pause;
        this.loops = loops;
        handover = new RoleHandover(configuration, engine, replication, pause, role);
        isGroup = configuration.isYes(GroupDirectives.ENABLED);
        this.slots = isGroup ? new GroupData(engine.context()) : new KeyspaceSlots(engine.context());
        directives = new ClusterSettings(configuration);
        directives.requireNoPrimary();
        Path path = directives.nodesFile();
        String formerId = isGroup && !Files.exists(path)
                ? EngineNode.storedId(engine.options().directory())
                : null;
        file = new NodesFile(path);
        engine.janitor().scrubber().include(path.toString(), file::scrub);
        SourceAddress source = new SourceAddress(() -> configuration.text(Directives.SOURCE_ADDRESS));
        memberChecks = new MemberChecks(
                configuration, () -> control().topology(), this::settings, groupBus, source, tls, engine.context());
        network = new BusNetwork(
                () -> configuration.number(ClusterDirectives.LINK_LIMIT),
                source,
                heapBudget,
                maxUnidentified,
                tls,
                engine.clock());
        try {
            // A member of a group under Sentinel keeps its ID, and with it its vote.
            String text = formerId == null ? file.read() : formerId + " :0@0 myself,master - 0 0 0 connected\n";
            control = new NodeControl(text, this, network, network::overLimit);
        } catch (IOException e) {
            close();
            throw new IOException(path + " is corrupt, " + e.getMessage() + "; fix it or restore it from a backup", e);
        }
        admission = new BusAdmission(new BusPasswords(configuration, users), control, new RefusedPeers(engine.clock()));
        network.serve(admission);
        Topology saved = control.topology();
        if (isGroup) {
            network.forGroup(groupBus);
            configuration.hasJoinedGroup(() -> GroupBus.hasJoined(control.topology()));
        }
        if (!isGroup || GroupBus.hasJoined(saved)) {
            configuration.note(Directives.REPLICAOF, ""); // The configuration file may name a former primary.
        }
        String primaryId = saved.myself().primaryId();
        ClusterNode primary = primaryId == null ? null : saved.node(primaryId);
        if (primary != null && !primary.ip().isEmpty()) {
            int port = settings().replicationPort(primary.port(), primary.secondPort());
            configuration.note(Directives.REPLICAOF, primary.ip() + " " + port);
        }
    }

    /** Returns the interface for cluster commands. */
    public ClusterControl control() {
        return control;
    }

    /** Returns what a standalone group adds to the bus. */
    public GroupBus groupBus() {
        return groupBus;
    }

    /** Sets an action that runs before replication turns to a new primary, and so before clients can notice that. */
    public void beforeFollowing(Runnable action) {
        beforeFollowing = action;
    }

    /** Returns what holds the writes of clients during a failover. */
    public RoleHandover handover() {
        return handover;
    }

    /** Runs a task that does not block ten times per second, on the {@code bus} thread. */
    public void everyTick(Runnable task) {
        network.every(TICK_MILLIS, task);
    }

    /** See {@link NodeControl#successors}. */
    public List<String> successors() {
        return control.successors();
    }

    /** Returns why this node is the primary. */
    public PromotionReason promotionReason() {
        return control.promotionReason();
    }

    /** See {@link NodeControl#resign}. */
    public boolean resign() {
        return control.resign();
    }

    /** Starts listening on the cluster bus and connecting to known nodes. */
    public void start() throws IOException {
        startedMillis = nowMillis();
        String[] addresses = configuration.text(Directives.BIND).split(" ");
        int listening = 0;
        for (String word : addresses) {
            boolean isOptional = word.startsWith("-");
            String name = isOptional ? word.substring(1) : word;
            boolean isAny = List.of(addresses).contains("*");
            if (isAny && name.equals("::*")) {
                continue; // The wildcard IPv4 socket also accepts IPv6 connections.
            }
            try {
                InetAddress address =
                        InetAddress.getByName(name.equals("*") ? "0.0.0.0" : name.equals("::*") ? "::" : name);
                network.listen(address, directives.busPort());
                listening++;
            } catch (IOException e) {
                if (!isOptional) {
                    throw e;
                }
                LOG.debug("skipping optional cluster bus address address={} reason={}", name, e.toString());
            }
        }
        if (listening == 0) {
            throw new IOException("the cluster bus cannot listen on any address: check the bind directive");
        }
        control.machine().listening();
        role.suspend(); // until the data is loaded
        network.every(TICK_MILLIS, control::tick);
        LOG.info(
                "cluster node started id={} busPort={}",
                control.topology().myself().id(),
                directives.busPort());
    }

    /** Returns this node's place in the cluster. */
    public QuorumSettings.InCluster place() {
        Topology now = control.topology();
        if (isGroup) {
            return QuorumSettings.InCluster.ofGroup(now.myself().id());
        }
        return new QuorumSettings.InCluster(now.myself().id(), now.myself().shardId(), now.votes());
    }

    /** Returns what the cluster could do if this node failed as a primary. */
    public Survival.Setup failoverSetup() {
        return control.topology().failoverSetup(engine.context().committed().required() > 0, control.doMembersVote());
    }

    /** Called once the data is loaded and replication has assumed the configured role. */
    public void loaded() {
        control.findForeignKeys();
        replication.get().leader().departed(this::hasDeparted);
        isLoading = false;
        role.resume();
        network.execute(control::loaded);
        memberChecks.start();
    }

    /** Returns why this node could not follow a replica of its shard after a failover, by the replica's node ID. */
    public Map<String, String> unfollowableReplicas() {
        return memberChecks.failures();
    }

    /** Adds the fields on the admission of peers to INFO. */
    public void addTo(InfoSection.Fields fields) {
        boolean requiresLogin = admission.requiresLogin();
        fields.add("bus_login_required", requiresLogin ? 1 : 0);
        List<String> exempt = control.machine().exemptFromLogin();
        if (requiresLogin && !exempt.isEmpty()) {
            fields.add("bus_nodes_without_login", String.join(" ", exempt));
            fields.add("bus_any_certificate", admission.admitsAnyCertificate() ? 1 : 0);
        }
        fields.add("bus_refused_connections", admission.refused().total());
        List<String> refused = admission.refused().current();
        if (!refused.isEmpty()) {
            fields.add("bus_refused_peers", String.join("; ", refused));
        }
    }

    /** Until a node has joined its standalone group, its replicas count as they do under Sentinel. */
    private boolean hasDeparted(String id) {
        Topology now = control.topology();
        return isGroup ? GroupBus.hasJoined(now) && now.node(id) == null : now.isOutsideShard(id);
    }

    private void done(Runnable callback) {
        network.execute(() -> control.done(callback));
    }

    @Override
    public Clock clock() {
        return engine.clock();
    }

    @Override
    public RandomGenerator random() {
        return ThreadLocalRandom.current();
    }

    @Override
    public NodeSettings settings() {
        boolean isSecure = configuration.isYes(TlsDirectives.CLUSTER);
        int plain = (int)
                announced(configuration.number(ClusterDirectives.ANNOUNCE_PORT), configuration.number(Directives.PORT));
        int secure = (int) announced(
                configuration.number(ClusterDirectives.ANNOUNCE_TLS_PORT), configuration.number(TlsDirectives.PORT));
        long bus = configuration.number(ClusterDirectives.PORT);
        return new NodeSettings(
                configuration.number(ClusterDirectives.NODE_TIMEOUT),
                configuration.number(ClusterDirectives.MANUAL_FAILOVER_TIMEOUT),
                configuration.text(ClusterDirectives.ANNOUNCE_IP),
                isSecure,
                isSecure ? secure : plain,
                isSecure ? plain : secure,
                (int) announced(
                        configuration.number(ClusterDirectives.ANNOUNCE_BUS_PORT),
                        bus > 0 ? bus : directives.firstPort() + ClusterSettings.BUS_PORT_OFFSET),
                configuration.text(ClusterDirectives.ANNOUNCE_HOSTNAME),
                configuration.isYes(ClusterDirectives.FULL_COVERAGE),
                configuration.number(ClusterDirectives.VALIDITY_FACTOR),
                configuration.isYes(ClusterDirectives.NO_FAILOVER)
                        || (!isLoading && replication.get().hasWrongData()),
                (int) configuration.number(ClusterDirectives.MIGRATION_BARRIER),
                configuration.isYes(ClusterDirectives.REPLICA_MIGRATION),
                configuration.number(Directives.REPL_PING) * 1000,
                isSecure != configuration.isYes(TlsDirectives.REPLICATION));
    }

    /** Returns the TLS client port if the cluster bus uses TLS, otherwise the plaintext client port. */
    private static long announced(long configured, long used) {
        return configured > 0 ? configured : used;
    }

    @Override
    public void connect(Link link, String ip, int port) {
        network.connect(link, ip, port);
    }

    @Override
    public void save(String text, boolean shows, Runnable saved) {
        // Runs directly, because a caller is waiting.
        file.save(text, shows, () -> BusNetwork.run(() -> control.done(saved)));
    }

    @Override
    public void note(String text, Runnable noted) {
        file.note(text, noted);
    }

    @Override
    public boolean isLoading() {
        return isLoading;
    }

    @Override
    public boolean isStandby() {
        // Before it joins a standalone group, a node may be the replica of any server.
        return replication.get().isStandby()
                || (isGroup
                        && !GroupBus.hasJoined(control.topology())
                        && replication.get().link() != null);
    }

    @Override
    public SlotData slots() {
        return slots;
    }

    @Override
    public long offset() {
        return engine.applied();
    }

    @Override
    public long lagBytes() {
        return engine.applier().lagBytes();
    }

    @Override
    public long dataAgeMillis() {
        ReplicaLink link = replication.get().link();
        if (link == null) {
            return 0;
        }
        long ageMillis = replication.get().catchUp().ageMillis();
        boolean isUseless =
                ageMillis < 0 || !hasSynchronized(link) || replication.get().isTooFarBehindToLead();
        return isUseless ? NEVER_MILLIS : ageMillis;
    }

    private static boolean hasSynchronized(ReplicaLink link) {
        return link.statistics().partialResyncs() + link.statistics().fullResyncs() > 0;
    }

    @Override
    public boolean isOutOfSync() {
        ReplicaLink link = replication.get().link();
        if (link == null) {
            return false;
        }
        CatchUp catchUp = replication.get().catchUp();
        boolean isBehind = catchUp.isLagging() || catchUp.ageMillis() < 0;
        return switch (link.state()) {
            case NONE -> false;
            case CONNECTED -> isBehind;
            case TRANSFER, INSTALL, STOPPED -> true;
            default ->
                isBehind
                        || !hasSynchronized(link)
                        || nowMillis() - link.statistics().downSinceMillis()
                                > LINK_DOWN_TIMEOUTS * configuration.number(ClusterDirectives.NODE_TIMEOUT);
        };
    }

    @Override
    public long stalledMillis() {
        return isLoading()
                ? nowMillis() - startedMillis
                : Math.max(engine.storageWatch().stepDownMillis(), loops.blockedMillis());
    }

    @Override
    public boolean isWaiting() {
        return pause.isOn()
                || engine.keyspace().status().isFrozen()
                || replication.get().isFetchAdvancing()
                || !loops.areResponsive();
    }

    @Override
    public long linkOutageMillis() {
        return memberChecks.couldFollowNone() ? 0 : replication.get().linkOutageMillis();
    }

    @Override
    public long syncMillis() {
        return engine.storageWatch().calls().syncLatencyMillis();
    }

    @Override
    public boolean canLead() {
        return !isLoading()
                && promotionRefusal() == null
                && engine.storageWatch().canLead(StorageWatch.SUCCESSOR_TOLERANCE_MILLIS)
                && loops.blockedMillis() <= StorageWatch.SUCCESSOR_TOLERANCE_MILLIS;
    }

    @Override
    public void follow(String ip, int port, Following reason) {
        changeRole(0, roleChanges.incrementAndGet(), () -> {
            beforeFollowing.run();
            switch (reason) {
                case SAME -> replication.get().reconnect(ip, port);
                case SUCCESSOR -> replication.get().followSuccessor(ip, port);
                case CHOSEN -> replication.get().follow(ip, port);
            }
        });
    }

    @Override
    public @Nullable String promotionRefusal() {
        return replication.get().promotionRefusal();
    }

    @Override
    public void promote(Promotion promotion, Runnable promoted, Runnable refused) {
        changeRole(0, roleChanges.incrementAndGet(), () -> {
            String refusal = promotionRefusal();
            if (refusal != null && promotion != Promotion.Unelected.DETACHED) {
                LOG.error("this node stays a replica reason=\"{}\"", refusal);
                done(refused);
                return;
            }
            promote(replication.get(), promotion);
            if (control.doMembersVote()) {
                handover.awaitQuorum();
            }
            done(promoted);
        });
    }

    /** The state machine asks only once, so a change is repeated until the storage works or a later one replaces it. */
    private void changeRole(long inMillis, long change, Runnable work) {
        role.run(inMillis, () -> {
            try {
                if (change == roleChanges.get()) {
                    work.run();
                }
            } catch (StorageException | UncheckedIOException e) {
                if (inMillis == 0) {
                    LOG.error("cannot change the role of this node, retrying every second", e);
                }
                changeRole(STORAGE_RETRY_MILLIS, change, work);
            }
        });
    }

    private static void promote(Replication node, Promotion promotion) {
        if (promotion instanceof Promotion.Elected elected) {
            node.promote(elected.epoch(), elected.reports());
        } else if (promotion instanceof Promotion.Forced forced) {
            node.promoteByForce(forced.reports());
        } else if (promotion == Promotion.Unelected.DETACHED) {
            node.detach();
        } else {
            node.promote();
        }
    }

    @Override
    public Report report() {
        return replication.get().voter().report();
    }

    @Override
    public boolean mayLackCommittedWrites() {
        return replication.get().mayLackCommittedWrites();
    }

    @Override
    public boolean isLastResort() {
        return replication.get().isLastResort()
                || loops.blockedMillis() > configuration.number(ClusterDirectives.NODE_TIMEOUT);
    }

    @Override
    public Standing standing(String id) {
        return groupBus.latestNote(id).standing();
    }

    @Override
    public void leaveQuorum(boolean leaves) {
        replication.get().voter().leaving(leaves);
    }

    @Override
    public void fence(Epoch epoch, Runnable fenced) {
        role.run(() -> {
            long delayMillis = STORAGE_RETRY_MILLIS; // The state machine repeats a failed attempt as soon as it ends.
            try {
                replication.get().voter().fence(epoch);
                delayMillis = 0;
            } catch (UncheckedIOException e) {
                LOG.error("cannot take part in an election, retrying reason=\"{}\"", e.getMessage());
            } finally {
                role.run(delayMillis, () -> done(fenced));
            }
        });
    }

    /** Deletes in short steps, between which role changes can run and other threads get CPU time. */
    @Override
    public void drop(BitSet gone, Copy copy, Runnable dropped) {
        if (copy != Copy.NONE) {
            keepCopy(0, gone, copy, () -> delete(0, () -> slots.drop(gone), dropped));
        } else {
            delete(0, () -> slots.drop(gone), dropped);
        }
    }

    @Override
    public void flush(Runnable flushed) {
        BooleanSupplier step = () -> {
            slots.flush();
            return false;
        };
        delete(0, step, flushed);
    }

    /** A node that has become a replica meanwhile deletes nothing, and needs no copy. */
    private void keepCopy(long inMillis, BitSet gone, Copy copy, Runnable kept) {
        role.run(inMillis, () -> {
            try {
                if (engine.context().primary() && slots.search(gone)) {
                    engine.keepCopy(copy == Copy.TO_REVIEW);
                }
                kept.run();
            } catch (IOException | RuntimeException e) {
                LOG.error("cannot keep a copy of the keys of lost slots, retrying reason=\"{}\"", e.toString());
                keepCopy(COPY_RETRY_MILLIS, gone, copy, kept);
            }
        });
    }

    /** Repeats a step, which returns whether keys remain, until it has neither failed nor left any. */
    private void delete(long inMillis, BooleanSupplier step, Runnable dropped) {
        role.run(inMillis, () -> {
            long retryInMillis = DROP_RETRY_MILLIS;
            try {
                retryInMillis = step.getAsBoolean() ? DROP_PAUSE_MILLIS : 0;
            } finally {
                if (retryInMillis > 0) {
                    delete(retryInMillis, step, dropped);
                } else {
                    done(dropped);
                }
            }
        });
    }

    @Override
    public void pause(Runnable paused) {
        handover.pause(() -> done(paused));
    }

    @Override
    public void drainAndPause(Runnable paused) {
        handover.drainAndPause(() -> done(paused));
    }

    @Override
    public void admitSuccessor(String host, int port) {
        handover.admitSuccessor(host, port);
    }

    @Override
    public void resume() {
        handover.resume();
    }

    @Override
    public void deliver(boolean shard, ByteBuffer channel, ByteBuffer text) {
        Topic topic = new Topic(shard ? Topic.Kind.SHARD : Topic.Kind.CHANNEL, bytes(channel));
        broker.announce(List.of(new Message(topic, bytes(text), null)), 0);
    }

    private static byte[] bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }

    @Override
    public void close() {
        memberChecks.close();
        network.close();
        role.close(isLoading()); // The queued tasks need the data.
        try {
            file.close();
        } catch (IOException e) {
            LOG.warn("could not close the cluster config file", e);
        }
    }
}
