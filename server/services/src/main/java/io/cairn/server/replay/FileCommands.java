package io.cairn.server.replay;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.EngineContext;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.server.cluster.client.Succession;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Reply;
import io.cairn.server.command.functions.FunctionEngine;
import io.cairn.server.execution.CommandRunner;
import io.cairn.server.execution.Policy;
import io.cairn.server.execution.ScriptCalls;
import io.cairn.server.execution.StreamExecutor;
import io.cairn.server.pubsub.Broker;
import io.cairn.server.script.ScriptCommands;
import io.cairn.server.script.Scripts;
import io.cairn.server.session.Session;
import io.cairn.server.stats.Counters;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The commands of append-only files: those of a stream, and scripts, which servers before 7.0 may have logged as they were called.
 *
 * <p><i>Thread-safe.</i>
 */
public final class FileCommands {
    private static final long NEVER_BUSY_MILLIS = Integer.MAX_VALUE;

    /** What people send along with commands for {@code redis-cli}, and what does nothing to data. */
    private static final List<String> OF_CONNECTIONS = List.of(
            "auth",
            "hello",
            "client",
            "echo",
            "quit",
            "exit",
            "readonly",
            "readwrite",
            "watch",
            "unwatch",
            "wait",
            "waitaof",
            "info",
            "save",
            "bgsave",
            "bgrewriteaof");

    private FileCommands() {}

    /** Runs what a server has logged, or its primary, as a replica does; nobody listens to messages. */
    public static CommandExecutor ofLog() {
        StreamExecutor executor = new StreamExecutor(
                new CommandTable(ReplicatedCommands.replayed(new Broker(), FunctionEngine.TRUSTING, new Succession())),
                new Counters());
        executor.passOverErrors(true);
        return executor;
    }

    /** Runs a command of data, and returns what it answers. */
    public static Reply answer(CommandBatch batch, int db, byte[]... args) {
        Command command = OfData.BY_NAME.get(new String(args[0], StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT));
        Handler handler = command == null ? null : command.handler();
        if (handler == null) {
            throw new IllegalArgumentException("there is no such command");
        }
        return handler.run(new Call(batch, db, args, null));
    }

    /** Made when it is first asked for. */
    private static final class OfData {
        private static final Map<String, Command> BY_NAME = ReplicatedCommands.data(FunctionEngine.TRUSTING).stream()
                .collect(Collectors.toMap(Command::name, command -> command));
    }

    /** Runs them where nobody listens to messages. */
    public static CommandExecutor executor(EngineContext handle) {
        Broker nobody = new Broker();
        return executor(handle, functions -> ReplicatedCommands.stream(nobody, functions));
    }

    /** @param ofStreams the commands of streams, for what runs functions */
    public static CommandExecutor executor(EngineContext handle, Function<FunctionEngine, List<Command>> ofStreams) {
        AtomicReference<CommandTable> made = new AtomicReference<>();
        Counters counters = new Counters();
        CommandRunner calls = new CommandRunner(counters, () -> Objects.requireNonNull(made.get()));
        Scripts scripts = new Scripts(
                new ScriptCalls(handle, new Anything(), calls, () -> Objects.requireNonNull(made.get())),
                () -> NEVER_BUSY_MILLIS,
                true, // the server that wrote the file has accepted its scripts, so no limit of ours applies
                Long.MAX_VALUE);
        List<Command> commands = new ArrayList<>(ofStreams.apply(scripts.functions()));
        commands.addAll(new ScriptCommands(scripts).commands());
        for (String name : OF_CONNECTIONS) {
            commands.add(Command.of(name, -1, call -> Reply.OK).build());
        }
        CommandTable table = new CommandTable(commands);
        made.set(table);
        return new StreamExecutor(table, counters, Session.unconnected());
    }

    /** Forbids nothing: the server that wrote the file has decided. */
    private static final class Anything implements Policy {
        @Override
        public @Nullable String refusesWrite(Session session) {
            return null;
        }

        @Override
        public @Nullable String refusesStale() {
            return null;
        }

        @Override
        public boolean allowsDebug(Session session) {
            return false;
        }
    }
}
