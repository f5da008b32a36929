package io.cairn.server;

import io.cairn.engine.Engine;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.recovery.MissingImage;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.platform.time.Clock;
import io.cairn.server.cluster.client.Succession;
import io.cairn.server.cluster.settings.DetachedSettings;
import io.cairn.server.cluster.settings.SharedSettings;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.functions.FunctionEngine;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.config.EventClasses;
import io.cairn.server.config.GroupDirectives;
import io.cairn.server.execution.ReplayExecutor;
import io.cairn.server.info.MemoryBudgetInfo;
import io.cairn.server.persistence.DumpFile;
import io.cairn.server.persistence.FirstStart;
import io.cairn.server.persistence.Loading;
import io.cairn.server.persistence.RestoreMark;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.replay.FileCommands;
import io.cairn.server.replay.ReplicatedCommands;
import io.cairn.server.replication.ReplicationService;
import io.cairn.server.stats.Counters;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The engine of a {@link Server}, and what it needs to replay commands. The engine admits no write until the other
 * subsystems have given it their checks.
 *
 * <p><i>Thread-safe.</i>
 */
final class StorageWiring {
    final Broker broker = new Broker();
    final Succession succession = new Succession();
    final ReplayExecutor executor;
    final DumpFile dump;
    final Engine engine;
    final @Nullable SharedSettings sharedSettings;
    final @Nullable DetachedSettings detachedSettings;
    private final Configuration configuration;
    private final EngineSettings settings;

    /** Locks the data directory. The caller must close the engine. */
    StorageWiring(Configuration configuration, StepObserver steps, Clock clock) throws IOException {
        this.configuration = configuration;
        sharedSettings = SharedSettings.open(configuration); // first, because it changes directives
        detachedSettings = sharedSettings != null && !configuration.isYes(GroupDirectives.ENABLED)
                ? new DetachedSettings(sharedSettings)
                : null;
        settings = new EngineSettings(configuration);
        executor = new ReplayExecutor(
                new CommandTable(ReplicatedCommands.replayed(broker, FunctionEngine.TRUSTING, succession))
                        .withAliases(configuration.renamedCommands()),
                new Counters(clock));
        configuration.follow(Directives.PROPAGATION_ERRORS, value -> executor.skipErrors(value.equals("ignore")));
        dump = new DumpFile(configuration, clock);
        EngineOptions options = settings.options().withClock(clock);
        new RestoreMark(options.directory()).applyTo(configuration);
        options.rocks().pool().count(MemoryBudgetInfo::networkBytes); // for as long as the pool exists
        MissingImage.rebuild(options, dump);
        engine = Engine.take(options, executor, steps);
        engine.context().admission().beginWiring();
        engine.context()
                .configure(old -> old.withFixedDiskThreads((int) configuration.number(Directives.DISK_THREADS)));
    }

    /** Applies the directives of the engine, now and whenever they change. */
    void followConfiguration() {
        settings.follow(engine);
        configuration.follow(Directives.NOTIFY_EVENTS, this::notifyEvents);
    }

    private void notifyEvents(String letters) {
        EventClasses classes = EventClasses.parse(letters);
        broker.events(classes);
        engine.context().configure(old -> old.withWantedEvents(classes.wanted()));
    }

    /** Recovers the data, or imports it at the first start, and puts the engine into its configured role. */
    void recover(Loading loading) throws IOException {
        engine.recover();
        settings.followLog(engine);
        dump.deleteUnfinished();
        Supplier<CommandExecutor> fileExecutor = () -> FileCommands.executor(
                engine.context(),
                configuration.renamedCommands(),
                functions -> ReplicatedCommands.replayed(broker, functions, new Succession()));
        new FirstStart(configuration, dump, loading, fileExecutor).load(engine);
        ReplicationService.takeRole(engine, configuration);
    }
}
