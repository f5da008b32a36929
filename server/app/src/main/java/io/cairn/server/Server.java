package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.platform.threads.WorkWatch;
import io.cairn.platform.time.Clock;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterStart;
import io.cairn.server.cluster.group.GroupSettings;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.admin.ServerCommands;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.execution.AppliedCommands;
import io.cairn.server.net.LoopWatch;
import io.cairn.server.persistence.Loading;
import io.cairn.server.session.Session;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running server. It assembles the subsystems, each from those before it, and owns their life cycle.
 *
 * <p>{@link #start} listens and then recovers the data; during recovery, clients get a LOADING error ({@link Loading}).
 * {@link #close} closes the connections and then makes all data durable.
 *
 * <p>The subsystems are assembled in this order: {@code StorageWiring}, {@code ClientWiring}, {@code ReplicationWiring},
 * {@code SlotWiring}, {@code CommandWiring} and {@code RequestWiring}. {@code WriteAdmission} admits no writer until that
 * is complete, and the server does not start if one of its checks is missing. These are the threads of a server:
 *
 * <pre>
 * io-N                                event loops: sockets, commands, commits, sendfile to replicas, and the relay
 * disk-N, script-N, read-N            commands and scripts that read from disk or run long; prefetching
 * point-read-N                        the lookups of the point reader
 * operator-N                          role changes, SHUTDOWN, SAVE, SPACESAMPLE and DEBUG
 * remote-N, condition-poller          MIGRATE; retries after a wait
 * wal-sync, wal-retention             group commit; deleting old segments, and adjusting RocksDB's options
 * rows-flush, rows-flush-N            flushes; the other key ranges of a flush
 * rows-flush-sync, rows-journal       the WAL sync during a flush; the journal
 * rows-read-ahead                     read-ahead
 * cache-refill, cache-memory          warming and sizing the row cache
 * cache-review                        comparing the row cache with the store, and maintaining the point reader
 * key-filter, key-scan                the key filter; the head table and the long values that need no head
 * janitor, eviction, disk-accounting  active expiry and eviction; counting the data for maxdisk
 * garbage, purge                      deleting dropped values, and freeing their key ranges; COMPACT PURGE
 * compaction, level0-merge            compacting garbage, and COMPACT; merging small flushed files
 * free-space, urgent-compaction       watching free space; compacting on a full disk
 * scrub, startup-check                verifying files; checks at startup
 * storage-reopen, repair              reopening failed storage; REPAIR
 * link, applier                       logging the stream and applying small records; replaying everything else
 * snapshot-N, snapshot-save           sending, loading and saving snapshots
 * save-points, bulk-N                 the schedule of saves; sorting the rows of a snapshot
 * scan-read-N                         reading values ahead of a snapshot, a digest or a repair
 * export-N, space-flush               EXPORT; the flush for which SPACESAMPLE waits
 * reference-check, replica-check      checking the store after trusting old rows; the digests of a replica check
 * changes-N, changes-watch            reading the WAL for CHANGES READ; watching it for all blocked reads
 * search-indexer, search-read         writing the indexes; reading ahead for a build, and analyzing long texts
 * search-merge, search-upkeep         merging segments; commits and checksums
 * discovery, relay-resolver           the discovery port of a standalone group; name resolution for the relay
 * group-settings, group-join          sharing and seeding settings; making an empty node follow its primary
 * bus, bus-resolver, cluster-role     the cluster's state machine; name resolution; applying its decisions
 * nodes-file, member-check            nodes.conf; logging in to the shard's replicas
 * slots-N, slot-imports               atomic slot migration
 * archiver, archive-owner             WAL archiving; answering a copy that probes for the owner
 * base-backup, backup-watch           base backups and their schedule
 * upload, prefetch                    uploads; parallel reads of an archive, and encrypting a file while it is verified
 * server-log, server-stderr           writing the server log and standard error
 * monitoring, metrics, tls-reload     the metrics port; collecting metrics; reloading certificates
 * </pre>
 *
 * <p>The event loops, {@code bus}, {@code condition-poller}, {@code free-space}, {@code cache-memory},
 * {@code save-points}, {@code backup-watch}, {@code monitoring} and {@code metrics} do not wait for the disk, except
 * through the page cache. There are four exceptions:
 *
 * <ul>
 *   <li>A lookup can read the spill of a commit until that is flushed.
 *   <li>When the state of the failover protocol changes, the thread that stores it waits for three syncs.
 *   <li>A read can wait for RocksDB's mutex, which an atomic flush holds during one sync of the directory.
 *   <li>The first use of JSON, a Bloom filter or an index in a directory syncs its new format version, under the commit
 *       lock.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class Server implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Server.class);

    /** Connections wait in the backlog for this long during startup, so that a fast start sends no LOADING errors. */
    private static final long QUIET_START_MILLIS = 500;

    private final Configuration configuration;
    private final Engine engine;
    private final StorageWiring storage;
    private final ClientWiring clients;
    private final ReplicationWiring roles;
    private final SlotWiring slots;
    private final CommandWiring services;
    private final RequestWiring requests;
    private final ShutdownSequence shutdownSequence;
    private boolean closed;

    /** Assembles the subsystems. {@code undo} receives the steps that release them if this constructor fails. */
    private Server(
            Configuration configuration,
            StorageWiring storage,
            ServerCommands.Shutdown shutdown,
            @Nullable ClusterStart otherCluster,
            List<Runnable> undo)
            throws IOException {
        this.configuration = configuration;
        this.storage = storage;
        engine = storage.engine;
        clients = new ClientWiring(configuration, engine, storage.broker);
        undo.add(clients::close);
        boolean hasBus = configuration.hasBus() && otherCluster == null;
        roles = new ReplicationWiring(configuration, storage, clients, hasBus, loopWatch(), undo);
        slots = new SlotWiring(configuration, storage, clients, roles, otherCluster);
        services = new CommandWiring(configuration, storage, clients, roles, slots);
        shutdownSequence = new ShutdownSequence(services.parts, services.savePoints, shutdown);
        requests = new RequestWiring(clients, services, slots.clusterCommands, shutdownSequence, undo);
        if (storage.sharedSettings != null) {
            storage.sharedSettings.applyTo(clients.users);
        }
        engine.context().admission().endWiring();
    }

    /** The scheduler and the network are created later, but before the watch is first asked. */
    private LoopWatch loopWatch() {
        WorkWatch work = new WorkWatch(() -> engine.context().awaitedBy(requests.network.silentThreads()));
        return new LoopWatch(
                engine.clock()::monotonicMillis,
                () -> requests.network.silentMillis(),
                () -> requests.scheduler.runsExclusiveCommand(),
                work::isWorking,
                engine.storageWatch().calls()::slowMillis);
    }

    private void listen() throws IOException {
        try {
            Addresses addresses = new Addresses(configuration, requests.network);
            if (roles.group != null) {
                addresses.listenForGroup(roles.group);
            }
            addresses.listen();
            requests.monitoring.listen();
            if (roles.group != null) {
                addresses.preparePrimaryPort(roles.group);
            }
        } catch (IOException | RuntimeException | Error e) {
            stopServices();
            throw e;
        }
        requests.network.acceptAfter(QUIET_START_MILLIS);
    }

    /** Listens, opens the data and recovers. SHUTDOWN calls {@code shutdown}. */
    public static Server start(Configuration configuration, ServerCommands.Shutdown shutdown) throws IOException {
        return start(configuration, shutdown, StepObserver.NONE);
    }

    /** Starts a server with an observer of the steps that change durable data. */
    public static Server start(Configuration configuration, ServerCommands.Shutdown shutdown, StepObserver steps)
            throws IOException {
        return start(configuration, shutdown, steps, null, Clock.SYSTEM);
    }

    /** Starts a server with its own clock, in which {@code cluster}, if not null, replaces the cluster bus. */
    public static Server start(
            Configuration configuration,
            ServerCommands.Shutdown shutdown,
            StepObserver steps,
            @Nullable ClusterStart cluster,
            Clock clock)
            throws IOException {
        new GroupSettings(configuration).check();
        StorageWiring storage = new StorageWiring(configuration, steps, clock);
        Server server;
        List<Runnable> undo = new ArrayList<>();
        try {
            storage.followConfiguration();
            server = new Server(configuration, storage, shutdown, cluster, undo);
            undo.clear();
            server.listen();
        } catch (IOException | RuntimeException | Error e) {
            undo.forEach(Runnable::run);
            closeAfter(e, storage.engine);
            throw e;
        }
        try {
            server.load();
            return server;
        } catch (IOException | RuntimeException | Error e) {
            closeAfter(e, server);
            throw e;
        }
    }

    /** The host of an embedded server outlives even an {@link Error}, so a failed start must release everything. */
    private static void closeAfter(Throwable failure, AutoCloseable resource) {
        try {
            resource.close();
        } catch (Exception | Error e) {
            failure.addSuppressed(e);
        }
    }

    /** Assembles a server that neither listens nor recovers, and returns its commands. */
    static CommandTable commands(Configuration configuration) throws IOException {
        StorageWiring storage = new StorageWiring(configuration, StepObserver.NONE, Clock.SYSTEM);
        try (storage.engine) {
            Server server = new Server(configuration, storage, (save, force) -> {}, null, new ArrayList<>());
            server.stopServices();
            return server.clients.table();
        }
    }

    /** Recovers the data, starts the background services and then accepts clients. */
    private void load() throws IOException {
        if (roles.cluster != null) {
            roles.cluster.start();
        }
        if (roles.group != null) {
            roles.group.busStarted();
        }
        storage.recover(clients.loading);
        if (storage.detachedSettings != null) {
            storage.detachedSettings.start();
        }
        storage.executor.showTo(
                new AppliedCommands(clients.table(), clients.counters, roles.replication::primaryAddress));
        services.search.start();
        services.backups.start(); // before old WAL segments can be deleted
        engine.janitor().period(clients.counters.activity::periodMillis);
        clients.counters.activity.whenNoted(engine.janitor()::wake);
        roles.replication.open();
        startEngineAndReplication();
        if (roles.cluster != null) {
            roles.cluster.loaded();
            storage.succession.follow(roles.cluster.control()::succeed);
        }
        if (slots.moves != null) {
            slots.moves.start();
        }
        services.savePoints.start();
        clients.loading.end();
        if (roles.group != null) {
            roles.group.start(services.search::hasUnreadyIndex);
        }
        requests.network.accept();
    }

    /**
     * Replication starts under the exclusive keyspace lock. That is taken first, because the applier would otherwise
     * delay the start by a chunk of its backlog. A promotion, however, has to wait for the applier without the lock.
     */
    private void startEngineAndReplication() {
        Runnable start = () -> {
            engine.start();
            roles.replication.start();
        };
        if (engine.isReplica() && configuration.text(Directives.REPLICAOF).isEmpty()) {
            start.run();
        } else {
            engine.context().exclusively(start);
        }
    }

    /** Warms up scripting, so that the first script does not have to wait for it. */
    void prepareScripts() {
        services.scripts.prepare();
    }

    /** The listening port: the plaintext port if there is one, otherwise the TLS port. */
    public int port() {
        return Addresses.port(configuration);
    }

    /** The declarations of all commands that this server knows, subcommands inside their containers. */
    public List<Command> commands() {
        return clients.table().commands().stream()
                .map(CommandTable.Entry::command)
                .toList();
    }

    /** The connected clients. */
    public Collection<Session> sessions() {
        return clients.sessions.all();
    }

    /** The cluster state and operations of this node; null if cluster mode is disabled. */
    public @Nullable ClusterControl cluster() {
        return roles.cluster == null ? null : roles.cluster.control();
    }

    /** The storage engine. */
    public Engine engine() {
        return engine;
    }

    @Override
    public synchronized void close() throws IOException {
        if (closed) {
            return;
        }
        closed = true;
        try {
            services.savePoints.close();
            shutdownSequence.beforeClose();
        } finally {
            // If a service cannot be stopped, the engine stays open: using a closed RocksDB would crash the JVM.
            engine.context().preempt(this::stopServices);
            engine.close();
        }
        LOG.info("server stopped offset={}", engine.offset());
    }

    /** Whether {@link #close} had to save an RDB file and could not. */
    public boolean finalSaveFailed() {
        return shutdownSequence.finalSaveFailed();
    }

    /** Pauses writes and waits for the replicas before a shutdown. Returns false if SHUTDOWN ABORT cancels it. */
    public boolean awaitReplicas() {
        return shutdownSequence.awaitReplicas();
    }

    /** Stops everything that uses the engine. */
    private void stopServices() {
        if (roles.group != null) {
            roles.group.close();
        }
        if (slots.moves != null) {
            slots.moves.close();
        }
        if (roles.cluster != null) {
            roles.cluster.close();
        }
        requests.monitoring.close();
        services.scripts.awaitEnd();
        services.saves.close();
        services.backups.cancel();
        roles.replication.close();
        slots.migrate.close();
        requests.network.close();
        services.exports.close();
        services.scripts.awaitEnd(); // otherwise closing the scheduler could wait forever for a script's thread
        requests.scheduler.close();
        services.scripts.close();
        clients.close();
        services.search.close();
        services.backups.close(); // last, so that the archive receives every acknowledged write
    }
}
