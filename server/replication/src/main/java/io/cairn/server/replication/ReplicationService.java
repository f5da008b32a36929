package io.cairn.server.replication;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.platform.threads.TaskThreads;
import io.cairn.replication.Failover;
import io.cairn.replication.QuorumSettings;
import io.cairn.replication.Replication;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.replication.primary.PsyncAdmission;
import io.cairn.replication.primary.ReplicaFeeds;
import io.cairn.replication.quorum.Eligibility;
import io.cairn.replication.quorum.Survival;
import io.cairn.replication.replica.Intent;
import io.cairn.replication.replica.LinkContext;
import io.cairn.replication.replica.ReplicaLink;
import io.cairn.server.blocking.Waiters;
import io.cairn.server.changes.ChangeFeed;
import io.cairn.server.command.Command;
import io.cairn.server.config.BackupDirectives;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.config.TlsDirectives;
import io.cairn.server.execution.Pause;
import io.cairn.server.info.InfoSection;
import io.cairn.server.net.ReplicationOrder;
import io.cairn.server.peers.SourceAddress;
import io.cairn.server.persistence.DumpFile;
import io.cairn.server.persistence.RestoreMark;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.replication.check.ReplicaChecks;
import io.cairn.server.session.Sessions;
import io.cairn.server.session.Topic;
import io.cairn.server.stats.Counters;
import io.cairn.server.tls.Tls;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Assembles, runs and stops a server's replication.
 *
 * <p>Life cycle: once constructed with the engine, it reports the configured role. {@link #start} assumes that role.
 * Call {@link #close} before closing the engine.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ReplicationService implements AutoCloseable {
    /** A shorter node timeout would close the links of a node that is merely busy. */
    private static final long LINK_TIMEOUT_MILLIS_MIN = 2_000;

    private final Engine engine;
    private final Configuration configuration;
    private final IntSupplier port;
    private final Counters counters;
    private final Tls tls;
    private final LinkNetwork network;
    private final Replication replication;
    private final Failover failover;
    private final TaskThreads snapshots = new TaskThreads("snapshot");
    private final KnownPeers peers;
    private final SavedRole savedRole;
    private final RoleRules rules;
    private final ReplicaCatchUp lastWrites;
    private final ReplicaChecks checks;
    private final CacheWarming warming;
    private final ChangeFeed changes;
    private volatile Supplier<QuorumSettings.@Nullable InCluster> cluster = () -> null;
    private volatile Supplier<Survival.Setup> setup = () -> Survival.Setup.outsideCluster(false);
    private volatile BooleanSupplier isInGroup = () -> false;
    private final Waiters waiters;
    private volatile boolean isFailingOver;
    private volatile @Nullable Runnable heldClients; // releases them; written under the exclusive keyspace lock
    private boolean wasInGroup; // as of the last tick

    /**
     * @param executor executes the commands of a primary's replication stream
     * @param port supplies this server's port, once it is listening
     * @param waiters the blocked clients, which are unblocked when this node becomes a replica or changes its primary
     * @param pause pauses writes during a coordinated failover
     * @param sessions lists the primary as a client
     * @param counters count the replication traffic
     * @param tls used for the link to a primary
     */
    public ReplicationService(
            Engine engine,
            CommandExecutor executor,
            Configuration configuration,
            IntSupplier port,
            Waiters waiters,
            Pause pause,
            Sessions sessions,
            Counters counters,
            Tls tls) {
        this.waiters = waiters;
        this.counters = counters;
        this.tls = tls;
        this.network = new LinkNetwork(
                sessions, counters, new SourceAddress(() -> configuration.text(Directives.SOURCE_ADDRESS)), tls);
        this.engine = engine;
        this.configuration = configuration;
        this.port = port;
        this.peers = new KnownPeers(engine.options().directory(), snapshots);

        this.savedRole = new SavedRole(engine.options().directory());
        ReplicaFeeds feeds = new ReplicaFeeds(engine, this::settings, snapshots);
        replication = new Replication(
                engine,
                feeds,
                new PsyncAdmission(feeds),
                new LinkContext(
                        engine,
                        executor,
                        new CommittableBatch(engine.context(), true),
                        network,
                        snapshots,
                        this::settings,
                        () -> ThreadLocalRandom.current().nextLong(),
                        feeds.messages()),
                this::quorumSettings,
                this::isManaged,
                this::primaryChanged);
        configuration.follow(
                Directives.MIN_REPLICAS_TO_ACK,
                value -> replication.leader().require(new EngineSettings(configuration).replicasToAck(value)));
        configuration.follow(
                Directives.LINEARIZABLE_READS,
                value -> engine.context().committed().probes().enable(value.equals("yes")));

        failover = new Failover(engine, replication, on -> hold(pause, on), snapshots);
        rules = new RoleRules(engine, replication, configuration);
        lastWrites = new ReplicaCatchUp(
                engine, feeds, pause, () -> 1000 * configuration.number(Directives.SHUTDOWN_TIMEOUT));
        checks = new ReplicaChecks(engine, replication);
        warming = new CacheWarming(engine, executor, configuration, feeds, counters.readSampler);
        changes = new ChangeFeed(engine, replication);
        withPrimary(replication::expect);
    }

    /** Puts the engine into the configured role, before any client can write. */
    public static void takeRole(Engine engine, Configuration configuration) throws IOException {
        boolean mayBeReplica = engine.isReplica() || !engine.options().log(); // only a WAL keeps the role of its data
        if (configuration.text(Directives.REPLICAOF).isEmpty() && mayBeReplica) {
            configuration.note(
                    Directives.REPLICAOF, new SavedRole(engine.options().directory()).read());
        }
        if (configuration.text(Directives.REPLICAOF).isEmpty()) {
            engine.beginHistory();
        } else {
            engine.follow();
        }
    }

    /** Reads the stored quorum state. Call it before the engine starts its background work. */
    public void open() throws IOException {
        replication.open();
    }

    /**
     * Starts replicating from the configured primary. If there is none, a former replica is promoted, except for a
     * cluster node that was restored as a replica: it cannot be given its primary before it runs.
     */
    public void start() {
        Intent intent = savedRole.names(configuration.text(Directives.REPLICAOF)) ? Intent.SAVED : Intent.CONFIGURED;
        if (!withPrimary((host, ofPort) -> replication.resume(host, ofPort, intent))) {
            if (cluster.get() != null && engine.isStandby()) {
                replication.standBy();
            } else {
                replication.promote();
            }
        }
        network.repeat(
                counters.activity, () -> replication.isActive() || failover.state() != Failover.State.NONE, () -> {
                    replication.tick();
                    failover.tick();
                    warming.tick();
                    forgetSavedRoleInGroup();
                });
    }

    /** A replica can join a group without a change of its role, and the group decides on that from then on. */
    private void forgetSavedRoleInGroup() {
        boolean isMember = isInGroup.getAsBoolean();
        if (isMember && !wasInGroup) {
            snapshots.execute(() -> savedRole.keepOnlyFor(""));
        }
        wasInGroup = isMember;
    }

    /** Calls {@code work} with the configured primary. Returns false if there is none. */
    private boolean withPrimary(ObjIntConsumer<String> work) {
        String configured = configuration.text(Directives.REPLICAOF);
        if (configured.isEmpty()) {
            return false;
        }
        String[] primary = configured.split(" ", -1);
        work.accept(primary[0], Integer.parseInt(primary[1]));
        return true;
    }

    private ReplicationSettings settings() {
        long announced = configuration.number(Directives.ANNOUNCE_PORT);
        long secure = tls.isForReplication() ? configuration.number(TlsDirectives.PORT) : 0;
        int listening = secure > 0 ? (int) secure : port.getAsInt();
        return new ReplicationSettings(
                announced > 0 ? (int) announced : listening,
                nullIfEmpty(configuration.text(Directives.ANNOUNCE_IP)),
                nullIfEmpty(configuration.text(Directives.MASTERUSER)),
                nullIfEmpty(configuration.text(Directives.MASTERAUTH)),
                configuration.number(Directives.REPL_TIMEOUT) * 1000,
                configuration.number(Directives.REPL_PING) * 1000,
                configuration.isYes(Directives.REPL_DISKLESS),
                configuration.number(Directives.REPL_LOG_MAX),
                (int) configuration.number(Directives.DATABASES),
                nodeId(),
                configuration.isYes(BackupDirectives.BACKUP_FOLLOWER),
                configuration.number(Directives.REPL_FULL_SYNC_RATE),
                configuration.number(Directives.REPL_FULL_SYNC_RETENTION) * 1000,
                configuration.isYes(Directives.SKIP_UNSUPPORTED_KEYS),
                linkTimeoutMillis(),
                configuration.text(Directives.REPL_FULL_SYNC_FORMAT).equals("files"),
                configuration.isYes(Directives.PROTECT_DATA));
    }

    private long linkTimeoutMillis() {
        long millis = configuration.number(Directives.REPL_TIMEOUT) * 1000;
        if (configuration.hasBus()) {
            millis = Math.min(millis, configuration.number(ClusterDirectives.NODE_TIMEOUT));
        }
        return Math.max(millis, LINK_TIMEOUT_MILLIS_MIN);
    }

    private QuorumSettings quorumSettings() {
        long timeoutMillis = configuration.number(Directives.REPL_TIMEOUT) * 1000;
        long lagMillis = configuration.number(Directives.MIN_REPLICAS_LAG) * 1000;
        // An idle replica is heard once per second, and Redis too allows for the rest of the last second.
        return new QuorumSettings(
                cluster.get(),
                eligibility(),
                lagMillis == 0 ? timeoutMillis : lagMillis + 999,
                timeoutMillis,
                configuration.number(Directives.MIN_REPLICAS_APPLY_LAG));
    }

    private Eligibility eligibility() {
        if (configuration.isYes(BackupDirectives.BACKUP_FOLLOWER)) {
            return Eligibility.BACKUP_FOLLOWER;
        }
        if (configuration.number(Directives.REPLICA_PRIORITY) == 0) {
            return Eligibility.PRIORITY_0;
        }
        return configuration.hasBus() && configuration.isYes(ClusterDirectives.NO_FAILOVER)
                ? Eligibility.NO_FAILOVER
                : Eligibility.ELIGIBLE;
    }

    /** Sets the sources of this node's place in the cluster, and of what the cluster would do if this node failed. */
    public void inCluster(Supplier<QuorumSettings.@Nullable InCluster> place, Supplier<Survival.Setup> failoverSetup) {
        cluster = place;
        setup = failoverSetup;
    }

    /** Makes this node expect an automatic failover while a Sentinel monitors it, which its subscription reveals. */
    public void outsideCluster(Broker broker) {
        Topic hello = new Topic(Topic.Kind.CHANNEL, "__sentinel__:hello".getBytes(StandardCharsets.US_ASCII));
        setup = () -> Survival.Setup.outsideCluster(broker.subscribers(hello) > 0);
    }

    /** Whether Sentinel, a cluster or a standalone group decides on this node's role. */
    private boolean isManaged() {
        return configuration.hasBus()
                ? configuration.isYes(ClusterDirectives.ENABLED) || isInGroup.getAsBoolean()
                : setup.get().isAutomatic();
    }

    private @Nullable String nodeId() {
        QuorumSettings.InCluster place = cluster.get();
        return place == null ? null : place.nodeId();
    }

    private static @Nullable String nullIfEmpty(String text) {
        return text.isEmpty() ? null : text;
    }

    /** Returns the replication commands. {@code isInGroup} tells whether a standalone group decides on the role. */
    public List<Command> commands(BooleanSupplier isInGroup) {
        this.isInGroup = isInGroup;
        List<Command> commands = new ArrayList<>();
        commands.addAll(new PrimaryCommands(
                        engine,
                        replication,
                        peers,
                        snapshots,
                        () -> DumpFile.dialect(configuration),
                        counters.replicationOutputBytes)
                .commands());
        commands.addAll(new WaitCommands(engine, replication).commands());
        commands.add(new QuorumCommand(replication).command());
        commands.addAll(new RoleCommands(engine, replication, configuration, isInGroup).commands());
        commands.addAll(new FailoverCommand(
                        engine, failover, replication, configuration.isYes(ClusterDirectives.ENABLED), isInGroup)
                .commands());
        commands.add(checks.command());
        commands.add(changes.command());
        return commands;
    }

    /**
     * Unblocks clients if the node has become a replica, and records the primary for CONFIG GET and CONFIG REWRITE. A role
     * that a command has set is also saved, unless a cluster or a group decides on it.
     */
    private void primaryChanged(String host, int ofPort) {
        if (!host.isEmpty()) {
            unblockClients();
            peers.add("former primary", host, ofPort);
            new RestoreMark(engine.options().directory()).delete();
        }
        configuration.note(Directives.REPLICAOF, host.isEmpty() ? "" : host + " " + ofPort);
        ReplicaLink link = replication.link();
        boolean isDecidedElsewhere = configuration.isYes(ClusterDirectives.ENABLED) || isInGroup.getAsBoolean();
        if (link != null
                && (link.intent() == Intent.CHOSEN || link.intent() == Intent.ELECTED)
                && !isDecidedElsewhere) {
            savedRole.trySave(configuration.text(Directives.REPLICAOF));
        } else {
            savedRole.keepOnlyFor(configuration.text(Directives.REPLICAOF));
        }
    }

    private void unblockClients() {
        if (isFailingOver && heldClients == null) {
            heldClients = waiters.roleMayChange();
        } else {
            waiters.roleChanged(redirect());
        }
    }

    /** In a cluster, blocked clients are redirected by their slots instead. */
    private @Nullable String redirect() {
        return configuration.isYes(ClusterDirectives.ENABLED) ? null : RoleRules.redirectTo(replication.link());
    }

    /** Begins or ends the pause of a FAILOVER. The clients that it has held are redirected, or wait again if it has failed. */
    private void hold(Pause pause, boolean on) {
        isFailingOver = on;
        if (on) {
            engine.context().exclusively(() -> pause.changesRole(true)); // Waits for writes in progress.
            return;
        }
        Runnable release = heldClients;
        if (release != null) {
            engine.context().exclusively(() -> {
                heldClients = null;
                if (engine.isReplica()) {
                    waiters.roleChanged(redirect());
                }
                release.run();
            });
            engine.context().changes().changedAll();
        }
        pause.changesRole(false);
    }

    /** Describes the nodes that may have a copy of this node's data, whether or not they are connected. */
    public List<String> knownPeers() {
        return peers.all();
    }

    /** Whether this node has ever had a replica, a primary or a consumer of its change feed. */
    public boolean hasEverSharedWal() {
        return engine.isReplica()
                || engine.context().isFollowed()
                || !peers.all().isEmpty()
                || changes.hasHadConsumer();
    }

    /** Returns the Replication section of INFO. */
    public InfoSection section() {
        return new ReplicationInfo(engine, replication, failover, configuration)
                .section(
                        new FailoverInfo(
                                replication, engine.context().committed(), () -> cluster.get(), () -> setup.get()),
                        checks,
                        warming);
    }

    /** Returns the replication fields of the Stats section of INFO. */
    public InfoSection counters() {
        return new ReplicationInfo(engine, replication, failover, configuration).counters();
    }

    /** Returns what the event loops call to put the replication stream ahead of their clients. */
    public ReplicationOrder order() {
        return new ReplicationOrder() {
            @Override
            public void beforeRequests() {
                network.awaitInput();
            }

            @Override
            public void beforeReplies(boolean mayWait) {
                replication.feeds().sendBeforeReplies(mayWait);
            }
        };
    }

    /** Returns the wait for replicas that precedes a graceful shutdown. */
    public ReplicaCatchUp lastWrites() {
        return lastWrites;
    }

    /** Returns the primary's host and port, or an empty string. */
    public String primaryAddress() {
        ReplicaLink link = replication.link();
        return link == null ? "" : link.host() + ":" + link.port();
    }

    /** Returns the restrictions that the role places on clients. */
    public RoleRules rules() {
        return rules;
    }

    /** Returns the replication state of both roles. */
    public Replication replication() {
        return replication;
    }

    @Override
    public void close() {
        changes.close();
        checks.close();
        replication.close();
        network.close();
        snapshots.awaitAll();
        replication.feeds().close(); // A checkpoint may have been completed meanwhile.
    }
}
