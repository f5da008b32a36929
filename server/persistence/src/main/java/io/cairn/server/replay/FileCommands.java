package io.cairn.server.replay;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.time.Clock;
import io.cairn.server.cluster.client.Succession;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Reply;
import io.cairn.server.command.functions.FunctionEngine;
import io.cairn.server.command.search.ReplayedIndexCommands;
import io.cairn.server.execution.CommandRunner;
import io.cairn.server.execution.Policy;
import io.cairn.server.execution.ReplayExecutor;
import io.cairn.server.execution.ScriptCalls;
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
 * Executes the commands of append-only files: those of a replication stream, plus scripts, which Redis before 7.0 could
 * log verbatim.
 *
 * <p><i>Thread-safe.</i>
 */
public final class FileCommands {
    private static final long NEVER_BUSY_MILLIS = Integer.MAX_VALUE;

    /** Commands that appear in command files written for {@code redis-cli} and do not change data. They are ignored. */
    private static final List<String> IGNORED = List.of(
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

    /**
     * An executor that replays a WAL or a replication stream as a replica does. Published messages are discarded.
     *
     * @param renamed the {@code rename-command} directives, whose new names Redis and Valkey write to their streams and files
     */
    public static CommandExecutor ofLog(Map<String, String> renamed) {
        ReplayExecutor executor = new ReplayExecutor(
                new CommandTable(ReplicatedCommands.replayed(new Broker(), FunctionEngine.TRUSTING, new Succession()))
                        .withAliases(renamed),
                new Counters(Clock.SYSTEM));
        executor.skipErrors(true);
        return executor;
    }

    /** Runs a data command and returns its reply. */
    public static Reply answer(CommandBatch batch, int db, byte[]... args) {
        Command command =
                DataCommands.BY_NAME.get(new String(args[0], StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT));
        Handler handler = command == null ? null : command.handler();
        if (handler == null) {
            throw new IllegalArgumentException("unknown command");
        }
        return handler.run(new Call(batch, db, args, null));
    }

    /** Holds the data commands, which are created on first use. */
    private static final class DataCommands {
        private static final Map<String, Command> BY_NAME = ReplicatedCommands.data(FunctionEngine.TRUSTING).stream()
                .collect(Collectors.toMap(Command::name, command -> command));
    }

    /** An executor for append-only files that discards published messages. */
    public static CommandExecutor executor(EngineContext context, Map<String, String> renamed) {
        Broker unsubscribed = new Broker();
        return executor(context, renamed, functions -> {
            List<Command> commands = ReplicatedCommands.stream(unsubscribed, functions);
            commands.addAll(ReplayedIndexCommands.commands());
            return commands;
        });
    }

    /**
     * An executor for append-only files.
     *
     * @param streamCommands creates the commands of a replication stream for a function engine
     */
    public static CommandExecutor executor(
            EngineContext context,
            Map<String, String> renamed,
            Function<FunctionEngine, List<Command>> streamCommands) {
        AtomicReference<CommandTable> tableRef = new AtomicReference<>();
        Counters counters = new Counters(context.clock());
        CommandRunner calls = new CommandRunner(counters, () -> Objects.requireNonNull(tableRef.get()));
        Scripts scripts = new Scripts(
                new ScriptCalls(context, new Unrestricted(), calls, () -> Objects.requireNonNull(tableRef.get())),
                () -> NEVER_BUSY_MILLIS,
                true, // The server that wrote the file accepted its scripts, so no limit applies here.
                new HeapBudget(Long.MAX_VALUE));
        List<Command> commands = new ArrayList<>(streamCommands.apply(scripts.functions()));
        commands.addAll(new ScriptCommands(scripts).commands());
        for (String name : IGNORED) {
            commands.add(Command.of(name, -1, call -> Reply.OK).build());
        }
        CommandTable table = new CommandTable(commands).withAliases(renamed);
        tableRef.set(table);
        return new ReplayExecutor(table, counters, Session.unconnected());
    }

    /** Applies no restrictions, because the server that wrote the file has already checked the commands. */
    private static final class Unrestricted implements Policy {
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
