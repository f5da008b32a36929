package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.StepObserver;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.rows.KeyUsage;
import io.cairn.replication.Replication;
import io.cairn.server.acl.Users;
import io.cairn.server.backup.BackupService;
import io.cairn.server.blocking.Waiters;
import io.cairn.server.cluster.BusLink;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterStart;
import io.cairn.server.cluster.SlotData;
import io.cairn.server.cluster.client.ClusterClients;
import io.cairn.server.cluster.client.ClusterCommands;
import io.cairn.server.cluster.client.KeyspaceSlots;
import io.cairn.server.cluster.client.SlotRouter;
import io.cairn.server.cluster.client.Succession;
import io.cairn.server.cluster.moves.MoveService;
import io.cairn.server.cluster.moves.MovingNode;
import io.cairn.server.cluster.service.ClusterService;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.admin.CommandCommands;
import io.cairn.server.command.admin.CommandLogCommands;
import io.cairn.server.command.admin.ConfigCommands;
import io.cairn.server.command.admin.DebugCommands;
import io.cairn.server.command.admin.HotKeysCommands;
import io.cairn.server.command.admin.LatencyCommands;
import io.cairn.server.command.admin.ModuleCommands;
import io.cairn.server.command.admin.ServerCommands;
import io.cairn.server.command.admin.SlowLogCommands;
import io.cairn.server.command.connection.AccessLog;
import io.cairn.server.command.connection.AclCommands;
import io.cairn.server.command.connection.ClientCommands;
import io.cairn.server.command.connection.ConnectionCommands;
import io.cairn.server.command.functions.FunctionEngine;
import io.cairn.server.command.pubsub.SubscriptionCommands;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.config.EventClasses;
import io.cairn.server.config.TlsDirectives;
import io.cairn.server.execution.Admission;
import io.cairn.server.execution.AppliedCommands;
import io.cairn.server.execution.CommandRunner;
import io.cairn.server.execution.Pause;
import io.cairn.server.execution.Scheduler;
import io.cairn.server.execution.ScriptCalls;
import io.cairn.server.execution.StreamExecutor;
import io.cairn.server.execution.Transactions;
import io.cairn.server.heap.HeapBudget;
import io.cairn.server.info.Info;
import io.cairn.server.info.InfoSection;
import io.cairn.server.info.MemoryCommands;
import io.cairn.server.info.MemoryShares;
import io.cairn.server.info.ProcessFigures;
import io.cairn.server.info.ServerFigures;
import io.cairn.server.migration.MigrateCommand;
import io.cairn.server.monitoring.Monitoring;
import io.cairn.server.net.LoopServices;
import io.cairn.server.net.Network;
import io.cairn.server.peers.SourceAddress;
import io.cairn.server.persistence.DumpFile;
import io.cairn.server.persistence.FirstStart;
import io.cairn.server.persistence.Loading;
import io.cairn.server.persistence.SaveCommands;
import io.cairn.server.persistence.SavePoints;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.replay.FileCommands;
import io.cairn.server.replay.ReplicatedCommands;
import io.cairn.server.replication.ReplicationService;
import io.cairn.server.script.ScriptCommands;
import io.cairn.server.script.Scripts;
import io.cairn.server.session.Session;
import io.cairn.server.session.Sessions;
import io.cairn.server.session.Topic;
import io.cairn.server.stats.Counters;
import io.cairn.server.stats.Rates;
import io.cairn.server.tls.Tls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running server: the parts, put together.
 *
 * <p>Life cycle: {@link #start} listens and recovers the data; while that lasts, clients are told so ({@link Loading}). {@link #close} ends
 * connections, then makes everything durable.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Server implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Server.class);
    private static final long OWN_HEAP_BYTES = 16 << 20;

    /** A client that connects while a start is not longer than that waits, and is answered as if it had come later. */
    private static final long QUIET_START_MILLIS = 500;

    private final Configuration configuration;
    private final Engine engine;
    private final Counters counters = new Counters();
    private final Rates rates = new Rates(counters);
    private final Sessions sessions = new Sessions();
    private final Users users;
    private final AccessLog accessLog;
    private final Broker broker;
    private final StreamExecutor executor;
    private final Pause pause = new Pause();
    private final Loading loading = new Loading();
    private final Waiters waiters = new Waiters();
    private final MigrateCommand migrate;
    private final Scripts scripts;
    private final AtomicReference<CommandTable> table = new AtomicReference<>();
    private final Scheduler scheduler;
    private final HeapBudget heapBudget;
    private final Network network;
    private final @Nullable ClusterService cluster;
    private final @Nullable MoveService moves;
    private final ReplicationService replication;
    private final SaveCommands saves;
    private final SavePoints savePoints;
    private final Monitoring monitoring;
    private final BackupService backups;
    private volatile boolean finalSaveFailed;
    private volatile boolean isEndSaved; // or somebody wants none
    private final ClusterCommands clusterCommands;
    private boolean closed;

    private Server(
            Configuration configuration,
            Engine engine,
            StreamExecutor executor,
            DumpFile dump,
            Broker broker,
            ServerCommands.Shutdown shutdown,
            @Nullable ClusterStart otherCluster)
            throws IOException {
        this.configuration = configuration;
        this.broker = broker;
        this.engine = engine;
        this.executor = executor;
        users = new Users(configuration, this::table);
        users.follow(new ClientsOfUsers(sessions, broker));
        accessLog = new AccessLog(counters, () -> configuration.count(Directives.ACLLOG_LEN));
        Tls tls = Tls.follow(configuration);
        Descriptors descriptors = Descriptors.share(configuration);
        heapBudget = heapBudget();
        cluster = configuration.isYes(ClusterDirectives.ENABLED) && otherCluster == null
                ? new ClusterService(
                        configuration,
                        engine,
                        this::replication,
                        broker,
                        pause,
                        heapBudget,
                        descriptors.strangersMost(),
                        tls)
                : null;
        replication = new ReplicationService(
                engine, executor, configuration, this::port, waiters, pause, sessions, counters, tls);
        if (cluster != null) {
            ClusterControl node = cluster.control();
            replication.nodeId(() -> node.topology().myself().id());
        }
        saves = new SaveCommands(engine, dump);
        savePoints = new SavePoints(configuration, saves);
        backups = new BackupService(configuration, engine, Version.text());
        SourceAddress source = new SourceAddress(() -> configuration.text(Directives.SOURCE_ADDRESS));
        migrate = new MigrateCommand(engine.handle(), source, tls);
        configuration.follow(Directives.SLOWLOG_THAN, value -> counters.slowLog.threshold(Long.parseLong(value)));
        configuration.follow(
                Directives.LARGE_REQUEST, value -> counters.largeRequests.threshold(Long.parseLong(value)));
        configuration.follow(
                Directives.LARGE_REQUESTS_LEN, value -> counters.largeRequests.maxEntries(Integer.parseInt(value)));
        configuration.follow(Directives.LARGE_REPLY, value -> counters.largeReplies.threshold(Long.parseLong(value)));
        configuration.follow(
                Directives.LARGE_REPLIES_LEN, value -> counters.largeReplies.maxEntries(Integer.parseInt(value)));
        configuration.follow(
                Directives.SLOWLOG_LEN,
                value -> counters.slowLog.maxEntries(configuration.count(Directives.SLOWLOG_LEN)));
        configuration.follow(
                Directives.LATENCY, value -> counters.latencyEvents.thresholdMillis(Long.parseLong(value)));
        configuration.follow(Directives.NOTIFY_EVENTS, this::notifyEvents);
        configuration.follow(Directives.TRACKED_KEYS, value -> sessions.enforceTrackingLimit());
        SlotRouter router = null;
        if (configuration.isYes(ClusterDirectives.ENABLED)) {
            SlotData slots = new KeyspaceSlots(engine.handle());
            ClusterControl control =
                    cluster == null ? Objects.requireNonNull(otherCluster).start(slots) : cluster.control();
            router = new SlotRouter(control, configuration);
            moves = MoveService.of(
                    new MovingNode(engine, control, configuration, executor.table(), source, tls),
                    () -> replication().feeds(),
                    executor,
                    this::table);
            clusterCommands = ClusterCommands.of(control, slots, configuration, moves);
            engine.handle().announcements(ClusterClients.follow(control, router, waiters, broker));
        } else {
            moves = null;
            clusterCommands = ClusterCommands.disabled();
            engine.handle().announcements(broker);
        }
        broker.monitored(counters::monitored);
        engine.handle().heldStill(pause::isOn);
        ClientRules rules = new ClientRules(
                configuration,
                sessions,
                users,
                accessLog,
                replication.rules(),
                savePoints,
                loading,
                broker,
                engine,
                router);
        waiters.rights((session, args) -> rules.refusesWoken(session, table().find(args), args));
        CommandRunner calls = new CommandRunner(counters, this::table);
        Transactions transactions = new Transactions(engine.handle(), calls, rules);
        scripts = new Scripts(
                new ScriptCalls(engine.handle(), rules, calls, this::table),
                () -> configuration.number(Directives.LUA_LIMIT),
                configuration.isYes(Directives.LUA_DEPRECATED_API),
                Runtime.getRuntime().maxMemory());
        Info info = new Info(sections());
        monitoring = new Monitoring(configuration, info, clusterCommands::info, counters, this::table);
        CommandTable commands = new CommandTable(
                commands(transactions, info, session -> rules.allows(Directives.ENABLE_PROTECTED, session), shutdown));
        CommandTable named = named(commands);
        table.set(named);
        users.begin();
        scheduler =
                new Scheduler(engine.handle(), commands, counters, transactions, waiters, pause, scripts::isBusy, (int)
                        configuration.number(Directives.DISK_THREADS));
        LogDurability durability = new LogDurability(engine);
        LoopServices services = new LoopServices(
                engine.handle(),
                named,
                new Admission(commands, engine.handle(), transactions, rules),
                transactions,
                waiters,
                counters,
                rates,
                pause,
                scheduler,
                durability,
                sessions,
                rules,
                heapBudget);
        NetworkSettings ofNetwork = new NetworkSettings(configuration);
        network = new Network(services, ofNetwork.transport(), ofNetwork.loops(), ofNetwork.options(), tls);
        durability.tell(network);
        try {
            new Addresses(configuration, network).listen();
            monitoring.listen();
        } catch (IOException | RuntimeException e) {
            monitoring.close();
            network.close();
            scheduler.close();
            if (cluster != null) {
                cluster.close();
            }
            throw e;
        }
        network.acceptAfter(QUIET_START_MILLIS);
    }

    /** Listens, opens the data and recovers. SHUTDOWN calls {@code shutdown}. */
    public static Server start(Configuration configuration, ServerCommands.Shutdown shutdown) throws IOException {
        return start(configuration, shutdown, StepObserver.NONE, null);
    }

    /** The same, with an observer of the steps in which durable data changes. */
    public static Server start(Configuration configuration, ServerCommands.Shutdown shutdown, StepObserver steps)
            throws IOException {
        return start(configuration, shutdown, steps, null);
    }

    /** The same; {@code cluster} stands in for the side that speaks to other nodes. */
    public static Server start(
            Configuration configuration,
            ServerCommands.Shutdown shutdown,
            StepObserver steps,
            @Nullable ClusterStart cluster)
            throws IOException {
        EngineSettings settings = new EngineSettings(configuration);
        Broker broker = new Broker();
        Succession succession = new Succession();
        StreamExecutor executor = new StreamExecutor(
                new CommandTable(ReplicatedCommands.replayed(broker, FunctionEngine.TRUSTING, succession)),
                new Counters());
        configuration.follow(Directives.PROPAGATION_ERRORS, value -> executor.passOverErrors(value.equals("ignore")));
        DumpFile dump = new DumpFile(configuration);
        Engine engine = Engine.take(settings.options(), executor, steps);
        Server server;
        try {
            settings.follow(engine);
            server = new Server(configuration, engine, executor, dump, broker, shutdown, cluster);
        } catch (IOException | RuntimeException e) {
            engine.close();
            throw e;
        }
        try {
            server.load(settings, dump, succession);
            return server;
        } catch (IOException | RuntimeException e) {
            server.close();
            throw e;
        }
    }

    /** Brings the data back, and lets everybody in. */
    private void load(EngineSettings settings, DumpFile dump, Succession succession) throws IOException {
        if (cluster != null) {
            cluster.start();
        }
        engine.recover(dump);
        settings.followLog(engine);
        dump.deleteUnfinished();
        CommandExecutor ofFiles = FileCommands.executor(
                engine.handle(), functions -> ReplicatedCommands.replayed(broker, functions, new Succession()));
        new FirstStart(configuration, dump, loading, ofFiles).load(engine);
        ReplicationService.takeRole(engine, configuration);
        executor.showTo(new AppliedCommands(table(), counters, replication::primaryAddress));
        backups.start(); // before old log may be deleted
        engine.janitor().period(counters.activity::periodMillis);
        counters.activity.whenNoted(engine.janitor()::wake);
        engine.start();
        replication.start();
        if (cluster != null) {
            cluster.loaded();
            succession.follow(cluster.control()::succeed);
        }
        if (moves != null) {
            moves.start();
        }
        savePoints.start();
        loading.end();
        network.accept();
    }

    private void notifyEvents(String letters) {
        EventClasses classes = EventClasses.parse(letters);
        broker.events(classes);
        engine.handle().wantedEvents(classes.wanted());
    }

    private List<Command> commands(
            Transactions transactions, Info info, Predicate<Session> mayProtected, ServerCommands.Shutdown shutdown) {
        List<Command> commands = new ArrayList<>(ReplicatedCommands.stream(broker, scripts.functions()));
        commands.addAll(new SubscriptionCommands(broker).commands());
        commands.addAll(transactions.commands());
        commands.addAll(new ScriptCommands(scripts).commands());
        commands.addAll(new ConnectionCommands(users, accessLog, this::role, broker::forget).commands());
        commands.addAll(new AclCommands(users, table::get, accessLog).commands());
        commands.addAll(new ClientCommands(
                        sessions,
                        name -> users.find(name) != null,
                        pause,
                        () -> configuration.number(Directives.TRACKED_KEYS))
                .commands());
        commands.addAll(new CommandCommands(table::get).commands());
        commands.addAll(info.commands());
        commands.addAll(new ConfigCommands(configuration, mayProtected, batch -> {
                    counters.reset();
                    info.reset(batch);
                })
                .commands());
        commands.addAll(new SlowLogCommands(counters.slowLog).commands());
        commands.addAll(new CommandLogCommands(counters).commands());
        commands.addAll(new HotKeysCommands(counters.hotKeys, this::hasSlot, ProcessFigures::processorTime).commands());
        commands.addAll(new LatencyCommands(counters, table::get).commands());
        commands.addAll(ModuleCommands.commands());
        commands.addAll(new ServerCommands(
                        Version.text(),
                        (save, force) -> end(shutdown, save, force),
                        () -> cluster != null && cluster.control().topology().votes(),
                        this::handOver,
                        replication.lastWrites())
                .commands());
        commands.addAll(new DebugCommands(new DebugCommands.Engine() {
                    @Override
                    public void activeExpire(boolean on) {
                        engine.janitor().expires(on);
                    }

                    @Override
                    public void renewReplicationId() {
                        engine.renewIdentity();
                    }

                    @Override
                    public void keepRows() throws IOException {
                        engine.keepRows();
                    }
                })
                .commands());
        commands.addAll(clusterCommands.commands());
        commands.addAll(replication.commands());
        commands.addAll(saves.commands());
        commands.addAll(backups.commands());
        commands.addAll(migrate.commands());
        commands.addAll(new MemoryCommands(
                        info.section("Memory"), () -> engine.keyspace().state().allKeys())
                .commands());
        return commands;
    }

    private boolean hasSlot(int slot) {
        return cluster != null
                && cluster.control()
                        .topology()
                        .isMyself(cluster.control().topology().owner(slot));
    }

    private void end(ServerCommands.Shutdown shutdown, @Nullable Boolean save, boolean force) {
        boolean isWanted = save != null ? save : savePoints.savesAtEnd();
        if (isWanted && !loading.isUnderWay()) {
            try {
                saveLast();
            } catch (CommandException e) {
                if (!force) {
                    pause.end();
                    throw e;
                }
                LOG.warn("the server ends without the dump file that was asked for reason={}", e.reply());
            }
        }
        isEndSaved = true;
        shutdown.begin(save, force);
    }

    /** Whatever is answered is in the dump file: from here on writes wait, for the end or for its failure. */
    private void saveLast() {
        engine.handle().alone(() -> pause.begin(Long.MAX_VALUE, false));
        saves.saveAtEnd();
    }

    private List<InfoSection> sections() {
        ServerFigures figures = new ServerFigures(
                sessions,
                counters,
                rates,
                engine.handle(),
                table::get,
                () -> configuration.number(Directives.MAXCLIENTS));
        ServerSection own = new ServerSection(configuration, engine);
        InfoSection expiry = new InfoSection(
                "Expiry",
                false,
                fields -> fields.total("expired_keys", engine.janitor().expiredKeys())
                        .total("expired_keys_active", engine.janitor().activelyExpiredKeys())
                        .total("expired_subkeys", engine.janitor().expiredFields())
                        .total("expired_subkeys_active", engine.janitor().expiredFields())
                        .add("migrate_cached_sockets", migrate.idleConnections()));
        InfoSection pubsub = new InfoSection(
                "Pubsub",
                false,
                fields -> fields.total("evicted_keys", engine.evictor().evicted())
                        .total("total_eviction_exceeded_time", engine.evictor().totalExceededMillis())
                        .add("current_eviction_exceeded_time", engine.evictor().currentExceededMillis())
                        .add("pubsub_channels", broker.count(Topic.Kind.CHANNEL))
                        .add("pubsub_patterns", broker.count(Topic.Kind.PATTERN))
                        .add("pubsubshard_channels", broker.count(Topic.Kind.SHARD)));
        InfoSection scriptCache =
                new InfoSection("Scripts", false, fields -> fields.total("evicted_scripts", scripts.evicted()));
        InfoSection large = new InfoSection(
                "Large",
                false,
                fields -> fields.add("clients_heap", heapBudget.takenBytes())
                        .add("clients_heap_held", heapBudget.heldBytes())
                        .add("clients_heap_max", heapBudget.mostBytes())
                        .add("clients_waiting_for_heap", heapBudget.waiting())
                        .add("clients_waiting_for_thread", scheduler.waiting())
                        .add("eventloop_silent_millis", network.silentMillis()));
        return List.of(
                own.server(),
                figures.clients(
                        fields -> fields.add("cluster_connections", busLinks().size())
                                .add("total_blocking_keys", waiters.keys().size())
                                .add("total_blocking_keys_on_nokey", waiters.keysNoticingLoss())),
                ProcessFigures.memory(
                        this::datasetBytes,
                        () -> heapBudget.takenBytes() + heapBudget.heldBytes(),
                        () -> configuration.number(Directives.MAXMEMORY),
                        () -> configuration.text(Directives.MAXMEMORY_POLICY),
                        scripts,
                        fields -> fields.add(
                                        "lazyfree_pending_objects",
                                        engine.janitor().uncollected())
                                .total("lazyfreed_objects", engine.janitor().collected())
                                .add(
                                        "mem_cluster_links",
                                        busLinks().stream()
                                                .mapToLong(BusLink::sendBufferAllocatedBytes)
                                                .sum()),
                        new MemoryShares(
                                new EngineSettings(configuration).budget(),
                                () -> engine.keyspace().store().stats())),
                own.persistence(loading, backups.figuresBehind(saves::figures)),
                figures.threads(),
                figures.stats(List.of(expiry, pubsub, large, scriptCache, replication.counters())),
                replication.section(),
                ProcessFigures.cpu(),
                figures.hotKeys(),
                new InfoSection("Modules", true, fields -> {}),
                figures.commandStats(),
                figures.errorStats(),
                figures.refusals(),
                figures.latencyStats(() -> configuration.isYes(Directives.LATENCY_TRACKING)
                        ? configuration.text(Directives.LATENCY_PERCENTILES)
                        : ""),
                new InfoSection(
                        "Cluster",
                        true,
                        fields ->
                                fields.add("cluster_enabled", configuration.isYes(ClusterDirectives.ENABLED) ? 1 : 0)),
                figures.keyspace(engine.janitor()::averageTimeToLive, engine.janitor()::expiringHashes),
                figures.rows());
    }

    /**
     * Half of the heap that the server does not take for itself is for what large requests, replies and changes take; the rest for everything
     * else, and for garbage.
     */
    private HeapBudget heapBudget() {
        long heap = Runtime.getRuntime().maxMemory();
        long ofClients = Math.max(OWN_HEAP_BYTES, heap - OWN_HEAP_BYTES) / 2;
        HeapBudget all = new HeapBudget(ofClients, new HeapBudget.Rows() {
            @Override
            public long passingBytes() {
                return engine.keyspace().store().passingBytes();
            }

            @Override
            public long stayingBytes() {
                return Math.max(0, datasetBytes() - heap / 4); // as much has its place beside them
            }
        });
        engine.handle().sharedHeap(all);
        configuration.follow(Directives.MAXMEMORY_CLIENTS, value -> {
            long configured = configuration.share(Directives.MAXMEMORY_CLIENTS, heap);
            long bytes = configured > 0 ? configured : ofClients;
            all.resize(bytes);
            engine.handle().heapBytesMost(bytes);
        });
        return all;
    }

    private List<BusLink> busLinks() {
        return cluster == null ? List.of() : cluster.control().links();
    }

    private long datasetBytes() {
        KeyUsage usage = engine.keyspace().store().usage();
        return usage == null ? 0 : usage.bytes();
    }

    /** The commands by the names that clients and scripts know; what is logged keeps their own. */
    private CommandTable named(CommandTable commands) throws IOException {
        try {
            return commands.renamed(configuration.renamedCommands());
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private CommandTable table() {
        return Objects.requireNonNull(table.get(), "the table is set before the server listens");
    }

    private String role() {
        return engine.handle().primary() ? "master" : "replica";
    }

    /**
     * Lets nobody write any more, and waits until replicas have everything, unless that was done; then one may take over.
     *
     * @return false if SHUTDOWN ABORT came meanwhile: the server goes on
     */
    boolean awaitReplicas() {
        boolean isTold = replication.lastWrites().isOver();
        if (!replication.lastWrites().await()) {
            return false;
        }
        replication.lastWrites().skip();
        if (!isTold && configuration.text(Directives.SHUTDOWN_ON_SIGTERM).contains("failover")) {
            handOver();
        }
        return true;
    }

    /** Has a replica take the place of this node in the cluster, if it is a primary there. */
    private void handOver() {
        if (cluster != null
                && engine.handle().primary()
                && Succession.name(cluster.control(), new CommandBatch(engine.handle(), true))) {
            replication.lastWrites().awaitOne();
        }
    }

    /** Has ready what the first script needs, which would wait for it. */
    void prepareScripts() {
        scripts.prepare();
    }

    /** The port it listens on: that without TLS if there is one. */
    public int port() {
        return port(configuration);
    }

    static int port(Configuration configuration) {
        long plain = configuration.number(Directives.PORT);
        return (int) (plain > 0 ? plain : configuration.number(TlsDirectives.PORT));
    }

    /** The declarations of all commands that this server knows, subcommands inside their containers. */
    public List<Command> commands() {
        return table().commands().stream().map(CommandTable.Entry::command).toList();
    }

    private Replication replication() {
        return replication.replication();
    }

    /** What this node does in a cluster; null if it is in none. */
    public @Nullable ClusterControl cluster() {
        return cluster == null ? null : cluster.control();
    }

    /** The data. */
    public Engine engine() {
        return engine;
    }

    @Override
    public synchronized void close() throws IOException {
        if (closed) {
            return;
        }
        closed = true;
        savePoints.close();
        if (!isEndSaved && !loading.isUnderWay()) {
            saveAtSignal();
        }
        engine.handle().preempt(this::endWork);
        engine.close();
        LOG.info("server ended offset={}", engine.offset());
    }

    /** A signal says nothing about the dump file, but {@code shutdown-on-sigterm} may. */
    private void saveAtSignal() {
        List<String> ways =
                List.of(configuration.text(Directives.SHUTDOWN_ON_SIGTERM).split(" "));
        if (ways.contains("save") || savePoints.savesAtEnd() && !ways.contains("nosave")) {
            try {
                saveLast();
            } catch (CommandException e) {
                LOG.error("the server ends without a new dump file reason={}", e.reply());
                finalSaveFailed = true;
            }
        }
    }

    /** Whether {@link #close} had to save an RDB file and could not. */
    boolean finalSaveFailed() {
        return finalSaveFailed;
    }

    /** Ends everything that uses the engine. */
    private void endWork() {
        if (moves != null) {
            moves.close();
        }
        if (cluster != null) {
            cluster.close();
        }
        monitoring.close();
        scripts.awaitEnd();
        saves.close();
        backups.close();
        replication.close();
        migrate.close();
        network.close();
        scripts.awaitEnd(); // or its thread would be waited for without end
        scheduler.close();
    }
}
