package io.cairn.server.execution;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.UnexecutableException;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.session.Session;
import io.cairn.server.stats.Counters;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands out of a stream: a primary's, or the log's own at recovery.
 *
 * <p>No session, no admission: who wrote the stream has decided. A command that is unknown here ends it: going on behind it
 * would let the keyspace differ from the stream. So does one that fails where it did not fail for whoever wrote the stream, but a replica may
 * be told to note that and go on ({@code propagation-error-behavior}).
 * Left out on purpose, by name, is only what has no effect on data ({@link #WITHOUT_EFFECT}).
 *
 * <p><i>Thread-safe.</i>
 */
public final class StreamExecutor implements CommandExecutor {
    /** What a primary sends for others than the data: scripts whose effects it logs. */
    private static final Set<String> WITHOUT_EFFECT = Set.of("script");

    private static final int LONGEST_WITHOUT_EFFECT = 6;

    private final CommandTable table;
    private final Counters counters;
    private final @Nullable Session client;

    private volatile boolean passesOverErrors;
    private volatile @Nullable AppliedCommands shown;

    /** Runs the table's commands. */
    public StreamExecutor(CommandTable table, Counters counters) {
        this(table, counters, null);
    }

    /**
     * The same for streams that hold what a client has sent and not only effects: {@code client} is whose scripts run, and a
     * command that would have to wait fails.
     */
    public StreamExecutor(CommandTable table, Counters counters, @Nullable Session client) {
        this.table = table;
        this.counters = counters;
        this.client = client;
    }

    /** What it runs. */
    public CommandTable table() {
        return table;
    }

    /** Sets whether a replica notes known commands that fail, and goes on. */
    public void passOverErrors(boolean on) {
        passesOverErrors = on;
    }

    /** Has what runs from now on counted and shown to operators. */
    public void showTo(AppliedCommands applied) {
        shown = applied;
    }

    @Override
    public boolean passesOverErrors() {
        return passesOverErrors;
    }

    @Override
    public void execute(CommandBatch batch, int db, byte[][] args) {
        CommandTable.Entry entry = find(args);
        if (entry == null) {
            if (isWithoutEffect(args[0])) {
                return;
            }
            throw failed("unknown command or wrong number of arguments");
        }
        AppliedCommands operators = shown;
        long started = operators == null ? 0 : System.nanoTime();
        try {
            Call call = new Call(batch, db, args, caller(entry, db));
            CommandRunner.call(entry.command(), call);
            if (call.waiting() != null) {
                throw failed("it would have to wait");
            }
        } catch (CommandException e) {
            counters.streamErrors.increment();
            throw new UnexecutableException(e.reply(), true);
        }
        if (operators != null) {
            operators.ran(batch, db, entry, args, System.nanoTime() - started);
        }
    }

    private @Nullable Session caller(CommandTable.Entry entry, int db) {
        Session session = client;
        if (session == null || !entry.is(Flag.RUNS_SCRIPT) && !entry.is(Flag.BLOCKING)) {
            return null;
        }
        session.db(db);
        return session;
    }

    private static boolean isWithoutEffect(byte[] name) {
        return name.length <= LONGEST_WITHOUT_EFFECT
                && WITHOUT_EFFECT.contains(new String(name, StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT));
    }

    private UnexecutableException failed(String reason) {
        counters.streamErrors.increment();
        return new UnexecutableException(reason);
    }

    @Override
    public boolean isExclusive(byte[][] args) {
        CommandTable.Entry entry = find(args);
        return entry != null && entry.isExclusive(args);
    }

    @Override
    public void keys(int db, byte[][] args, ObjIntConsumer<byte[]> each) {
        CommandTable.Entry entry = find(args);
        if (entry != null && entry.onlyKey() > 0) {
            each.accept(args[entry.onlyKey()], db);
        } else if (entry != null) {
            entry.command().eachKey(db, args, each);
        }
    }

    private CommandTable.@Nullable Entry find(byte[][] args) {
        CommandTable.Entry entry = table.find(args);
        boolean runs = entry != null
                && entry.command().handler() != null
                && entry.command().accepts(args.length);
        return runs ? entry : null;
    }
}
