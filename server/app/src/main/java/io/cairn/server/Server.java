package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.platform.time.Clock;
import io.cairn.replication.Replication;
import io.cairn.server.acl.Users;
import io.cairn.server.backup.BackupService;
import io.cairn.server.blocking.Waiters;
import io.cairn.server.cluster.ClusterControl;
import io.cairn.server.cluster.ClusterStart;
import io.cairn.server.cluster.SlotData;
import io.cairn.server.cluster.client.ClusterClients;
import io.cairn.server.cluster.client.ClusterCommands;
import io.cairn.server.cluster.client.KeyspaceSlots;
import io.cairn.server.cluster.client.SlotRouter;
import io.cairn.server.cluster.client.Succession;
import io.cairn.server.cluster.group.GroupService;
import io.cairn.server.cluster.group.GroupSettings;
import io.cairn.server.cluster.moves.MoveService;
import io.cairn.server.cluster.moves.MovingNode;
import io.cairn.server.cluster.moves.SlotMoves;
import io.cairn.server.cluster.service.ClusterService;
import io.cairn.server.cluster.service.ConsumerDrain;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.admin.ServerCommands;
import io.cairn.server.command.connection.AccessLog;
import io.cairn.server.command.functions.FunctionEngine;
import io.cairn.server.config.ClusterDirectives;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.config.EventClasses;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.execution.Admission;
import io.cairn.server.execution.AppliedCommands;
import io.cairn.server.execution.CommandRunner;
import io.cairn.server.execution.Pause;
import io.cairn.server.execution.ReplayExecutor;
import io.cairn.server.execution.Scheduler;
import io.cairn.server.execution.ScriptCalls;
import io.cairn.server.execution.Transactions;
import io.cairn.server.heap.ClientBudget;
import io.cairn.server.info.Info;
import io.cairn.server.info.InfoSection;
import io.cairn.server.info.MemoryBudgetInfo;
import io.cairn.server.migration.MigrateCommand;
import io.cairn.server.monitoring.Monitoring;
import io.cairn.server.net.LoopServices;
import io.cairn.server.net.LoopWatch;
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
import io.cairn.server.script.Scripts;
import io.cairn.server.session.Sessions;
import io.cairn.server.stats.Counters;
import io.cairn.server.stats.Rates;
import io.cairn.server.tls.Tls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running server. It assembles the components and owns their life cycle.
 *
 * <p>{@link #start} listens and then recovers the data; during recovery, clients get a LOADING error ({@link Loading}).
 * {@link #close} closes the connections and then makes all data durable.
 *
 * <p><i>Thread-safe.</i>
 */
public final class Server implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Server.class);

    /** Connections wait in the backlog for this long during startup, so that a fast start sends no LOADING errors. */
    private static final long QUIET_START_MILLIS = 500;

    private final Configuration configuration;
    private final Engine engine;
    private final Counters counters;
    private final Rates rates;
    private final Sessions sessions = new Sessions();
    private final Broker broker;
    private final ReplayExecutor executor;
    private final Pause pause = new Pause();
    private final Loading loading;
    private final Waiters waiters = new Waiters();
    private final MigrateCommand migrate;
    private final Scripts scripts;
    private final AtomicReference<CommandTable> table = new AtomicReference<>();
    private final Scheduler scheduler;
    private final Network network;
    private final @Nullable ClusterService cluster;
    private final @Nullable MoveService moves;
    private final @Nullable GroupService group;
    private final ReplicationService replication;
    private final SaveCommands saves;
    private final SavePoints savePoints;
    private final Monitoring monitoring;
    private final BackupService backups;
    private final SearchService search;
    private final ShutdownSequence shutdownSequence;
    private boolean closed;

    /** Assembles the components. {@code undo} receives the steps that release them if this constructor fails. */
    private Server(
            Configuration configuration,
            Engine engine,
            ReplayExecutor executor,
            DumpFile dump,
            Broker broker,
            ServerCommands.Shutdown shutdown,
            @Nullable ClusterStart otherCluster,
            List<Runnable> undo)
            throws IOException {
        this.configuration = configuration;
        this.broker = broker;
        this.engine = engine;
        this.executor = executor;
        counters = new Counters(engine.clock());
        rates = new Rates(counters);
        loading = new Loading(engine.clock());
        Users users = new Users(configuration, this::table);
        users.follow(new ClientsOfUsers(sessions, broker));
        AccessLog accessLog = new AccessLog(counters, () -> configuration.count(Directives.ACLLOG_LEN));
        Tls tls = Tls.follow(configuration);
        Descriptors descriptors = Descriptors.share(configuration);
        ClientBudget heapBudget = ClientHeap.budget(configuration, engine);
        cluster = configuration.hasBus() && otherCluster == null
                ? new ClusterService(
                        configuration,
                        engine,
                        this::replication,
                        broker,
                        pause,
                        loopWatch(),
                        heapBudget,
                        descriptors.maxUnidentifiedLinks(),
                        tls)
                : null;
        if (cluster != null) {
            undo.add(cluster::close);
        }
        replication = new ReplicationService(
                engine, executor, configuration, this::port, waiters, pause, sessions, counters, tls);
        undo.add(replication::close);
        if (cluster != null) {
            replication.inCluster(cluster::place, cluster::failoverSetup);
        } else {
            replication.outsideCluster(broker);
        }
        group = cluster != null && configuration.isYes(GroupDirectives.ENABLED)
                ? new GroupService(
                        configuration,
                        cluster,
                        engine,
                        replication.replication(),
                        sessions,
                        users,
                        new NetworkSettings(configuration).transport(),
                        tls)
                : null;
        if (cluster != null && group != null) {
            cluster.drainWith(new ConsumerDrain(engine.context(), pause, waiters, sessions, this::table));
        }
        saves = new SaveCommands(engine, dump);
        savePoints = new SavePoints(configuration, saves);
        backups = new BackupService(configuration, engine, Version.text());
        SourceAddress source = new SourceAddress(() -> configuration.text(Directives.SOURCE_ADDRESS));
        migrate = new MigrateCommand(engine.context(), source, tls);
        followDiagnostics();
        configuration.follow(Directives.NOTIFY_EVENTS, this::notifyEvents);
        configuration.follow(Directives.TRACKED_KEYS, value -> sessions.enforceTrackingLimit());
        SlotRouter router = null;
        ClusterCommands clusterCommands;
        BooleanSupplier hasAllKeys = () -> true;
        if (configuration.isYes(ClusterDirectives.ENABLED)) {
            SlotData slots = new KeyspaceSlots(engine.context());
            ClusterControl control =
                    cluster == null ? Objects.requireNonNull(otherCluster).start(slots) : cluster.control();
            router = new SlotRouter(control, configuration);
            moves = MoveService.of(
                    new MovingNode(engine, control, configuration, executor.table(), source, tls),
                    () -> replication().feeds(),
                    executor,
                    this::table);
            SlotMoves slotMoves = moves.moves();
            hasAllKeys =
                    () -> control.topology().isOnlyShard() && slotMoves.slots().isEmpty();
            clusterCommands = ClusterCommands.of(control, slots, configuration, moves);
            engine.context().announcements(ClusterClients.follow(control, router, waiters, broker));
        } else {
            moves = null;
            clusterCommands = ClusterCommands.disabled();
            engine.context().announcements(broker);
        }
        search = new SearchService(configuration, engine, executor, hasAllKeys);
        broker.monitored(counters::monitored);
        broker.follow(engine.context().committed());
        engine.context().admission().pauseCheck(pause::isOn);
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
                pause,
                router);
        waiters.rights((session, args) -> rules.refusesWoken(session, table().find(args), args));
        CommandRunner calls = new CommandRunner(counters, this::table);
        Transactions transactions = new Transactions(engine.context(), calls, rules);
        scripts = new Scripts(
                new ScriptCalls(engine.context(), rules, calls, this::table),
                () -> configuration.number(Directives.LUA_LIMIT),
                configuration.isYes(Directives.LUA_DEPRECATED_API),
                Runtime.getRuntime().maxMemory());
        Components parts = new Components(
                configuration,
                engine,
                counters,
                rates,
                sessions,
                users,
                accessLog,
                broker,
                pause,
                loading,
                waiters,
                scripts,
                heapBudget,
                cluster,
                group,
                replication,
                saves,
                backups,
                search,
                migrate,
                table::get);
        shutdownSequence = new ShutdownSequence(parts, savePoints, shutdown);
        Info info = new Info(sections(parts, tls));
        monitoring = new Monitoring(configuration, info, clusterCommands::info, counters, this::table, users, tls);
        info.derive(monitoring.health());
        CommandTable commands = new CommandTable(new CommandList(parts)
                .declare(
                        transactions,
                        info,
                        clusterCommands,
                        session -> rules.allows(Directives.ENABLE_PROTECTED, session),
                        shutdownSequence));
        CommandTable named = named(commands);
        table.set(named);
        users.begin();
        scheduler = new Scheduler(engine.context(), commands, counters, transactions, waiters, pause, scripts::isBusy);
        undo.add(scheduler::close);
        replication.replication().feeds().yieldWhile(() -> scheduler.waiting() > 0);
        LogDurability durability = new LogDurability(engine);
        LoopServices services = new LoopServices(
                engine.context(),
                named,
                new Admission(commands, engine.context(), transactions, rules),
                transactions,
                waiters,
                counters,
                rates,
                pause,
                scheduler,
                durability,
                replication.order(),
                sessions,
                rules,
                heapBudget);
        NetworkSettings networkSettings = new NetworkSettings(configuration);
        network = new Network(
                services, networkSettings.transport(), networkSettings.loops(), networkSettings.options(), tls);
        durability.attach(network);
    }

    /** The scheduler and the network are created later, but before the watch is first asked. */
    private LoopWatch loopWatch() {
        return new LoopWatch(
                engine.clock()::monotonicMillis,
                () -> network.silentMillis(),
                () -> scheduler.runsExclusiveCommand(),
                engine.storageWatch().calls()::slowMillis);
    }

    private void listen() throws IOException {
        try {
            Addresses addresses = new Addresses(configuration, network);
            if (group != null) {
                addresses.listenForGroup(group);
            }
            addresses.listen();
            monitoring.listen();
        } catch (IOException | RuntimeException | Error e) {
            stopServices();
            throw e;
        }
        network.acceptAfter(QUIET_START_MILLIS);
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
        EngineSettings settings = new EngineSettings(configuration);
        Broker broker = new Broker();
        Succession succession = new Succession();
        ReplayExecutor executor = new ReplayExecutor(
                new CommandTable(ReplicatedCommands.replayed(broker, FunctionEngine.TRUSTING, succession)),
                new Counters(clock));
        configuration.follow(Directives.PROPAGATION_ERRORS, value -> executor.skipErrors(value.equals("ignore")));
        DumpFile dump = new DumpFile(configuration, clock);
        EngineOptions options = settings.options().withClock(clock);
        options.rocks().pool().count(MemoryBudgetInfo::networkBytes); // for as long as the pool exists
        Engine engine = Engine.take(options, executor, steps);
        engine.context()
                .configure(old -> old.withFixedDiskThreads((int) configuration.number(Directives.DISK_THREADS)));
        Server server;
        List<Runnable> undo = new ArrayList<>();
        try {
            settings.follow(engine);
            server = new Server(configuration, engine, executor, dump, broker, shutdown, cluster, undo);
            undo.clear();
            server.listen();
        } catch (IOException | RuntimeException | Error e) {
            undo.forEach(Runnable::run);
            closeAfter(e, engine);
            throw e;
        }
        try {
            server.load(settings, dump, succession);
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
        ReplayExecutor executor = new ReplayExecutor(new CommandTable(List.of()), new Counters(Clock.SYSTEM));
        try (Engine engine = Engine.take(new EngineSettings(configuration).options(), executor, StepObserver.NONE)) {
            DumpFile dump = new DumpFile(configuration, engine.clock());
            Server server = new Server(
                    configuration, engine, executor, dump, new Broker(), (save, force) -> {}, null, new ArrayList<>());
            server.stopServices();
            return server.table();
        }
    }

    /** Recovers the data, starts the background services and then accepts clients. */
    private void load(EngineSettings settings, DumpFile dump, Succession succession) throws IOException {
        if (cluster != null) {
            cluster.start();
        }
        engine.recover(dump);
        settings.followLog(engine);
        dump.deleteUnfinished();
        CommandExecutor fileExecutor = FileCommands.executor(
                engine.context(), functions -> ReplicatedCommands.replayed(broker, functions, new Succession()));
        new FirstStart(configuration, dump, loading, fileExecutor).load(engine);
        ReplicationService.takeRole(engine, configuration);
        executor.showTo(new AppliedCommands(table(), counters, replication::primaryAddress));
        search.start();
        backups.start(); // before old WAL segments can be deleted
        engine.janitor().period(counters.activity::periodMillis);
        counters.activity.whenNoted(engine.janitor()::wake);
        replication.open();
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
        if (group != null) {
            group.start();
        }
        network.accept();
    }

    private void followDiagnostics() {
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
    }

    private List<InfoSection> sections(Components parts, Tls tls) {
        return new InfoSections(parts, tls, () -> scheduler.waiting(), () -> network.silentMillis()).all();
    }

    private void notifyEvents(String letters) {
        EventClasses classes = EventClasses.parse(letters);
        broker.events(classes);
        engine.context().configure(old -> old.withWantedEvents(classes.wanted()));
    }

    /** Applies {@code rename-command} for clients and scripts. The WAL keeps the original names. */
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

    /** Warms up scripting, so that the first script does not have to wait for it. */
    void prepareScripts() {
        scripts.prepare();
    }

    /** The listening port: the plaintext port if there is one, otherwise the TLS port. */
    public int port() {
        return Addresses.port(configuration);
    }

    /** The declarations of all commands that this server knows, subcommands inside their containers. */
    public List<Command> commands() {
        return table().commands().stream().map(CommandTable.Entry::command).toList();
    }

    private Replication replication() {
        return replication.replication();
    }

    /** The cluster state and operations of this node; null if cluster mode is disabled. */
    public @Nullable ClusterControl cluster() {
        return cluster == null ? null : cluster.control();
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
            savePoints.close();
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
        if (group != null) {
            group.close();
        }
        if (moves != null) {
            moves.close();
        }
        if (cluster != null) {
            cluster.close();
        }
        monitoring.close();
        scripts.awaitEnd();
        saves.close();
        backups.cancel();
        replication.close();
        migrate.close();
        network.close();
        scripts.awaitEnd(); // otherwise closing the scheduler could wait forever for a script's thread
        scheduler.close();
        search.close();
        backups.close(); // last, so that the archive receives every acknowledged write
    }
}
