package io.cairn.server.execution;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.DryRun;
import io.cairn.engine.keyspace.batch.RowToucher;
import io.cairn.engine.replay.CommandExecutor;
import io.cairn.engine.replay.UnexecutableException;
import io.cairn.engine.types.ElementToucher;
import io.cairn.platform.time.Stopwatch;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.ElementSpec;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.session.Session;
import io.cairn.server.stats.Counters;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes commands from the replication stream, or from the WAL during recovery.
 *
 * <p>There is no session and no admission, because the writer of the stream has already admitted each command. An
 * unknown command stops the stream, since continuing would let the keyspace diverge. So does a command that fails here
 * but succeeded for the writer, unless a replica is configured to log the error and continue
 * ({@code propagation-error-behavior}). Only commands without effect on data are skipped ({@link #WITHOUT_EFFECT}).
 *
 * <p><i>Thread-safe.</i>
 */
public final class ReplayExecutor implements CommandExecutor {
    /** Commands that a primary propagates but that change no data: scripts are replicated by their effects. */
    private static final Set<String> WITHOUT_EFFECT = Set.of("script");

    private static final int LONGEST_WITHOUT_EFFECT = 6;

    private static final Logger LOG = LoggerFactory.getLogger(ReplayExecutor.class);
    private static final int MAX_REPORTED = 64;

    private final Set<String> skippedSearchCommands = ConcurrentHashMap.newKeySet();
    private final CommandTable table;
    private final Counters counters;
    private final @Nullable Session client;

    private volatile boolean skipsErrors;
    private volatile @Nullable AppliedCommands shown;

    /** Creates an executor for a stream of effects. */
    public ReplayExecutor(CommandTable table, Counters counters) {
        this(table, counters, null);
    }

    /**
     * Creates an executor for a stream that holds original client commands as well as effects. Scripts run in the
     * session {@code client}, and a command that would block fails.
     */
    public ReplayExecutor(CommandTable table, Counters counters, @Nullable Session client) {
        this.table = table;
        this.counters = counters;
        this.client = client;
    }

    /** The command table. */
    public CommandTable table() {
        return table;
    }

    /** Sets whether a replica logs the failure of a known command and continues. */
    public void skipErrors(boolean on) {
        skipsErrors = on;
    }

    /** Reports all subsequent commands to the statistics and to MONITOR. */
    public void showTo(AppliedCommands applied) {
        shown = applied;
    }

    @Override
    public boolean skipsErrors() {
        return skipsErrors;
    }

    @Override
    public void execute(CommandBatch batch, int db, byte[][] args) {
        CommandTable.Entry entry = find(args);
        if (entry == null) {
            if (isWithoutEffect(args[0]) || skipsSearchCommand(args)) {
                return;
            }
            throw failed(
                    batch,
                    "unknown command or wrong number of arguments"
                            + (table.find(args[0]) == null
                                    ? " (a renamed command needs the same rename-command here)"
                                    : ""));
        }
        AppliedCommands operators = shown;
        if (operators == null) {
            call(batch, db, entry, args);
        } else {
            callAndReport(batch, db, entry, args, Stopwatch.nanos());
        }
    }

    @Override
    public byte @Nullable [] simpleKey(byte[][] args) {
        CommandTable.Entry entry = find(args);
        return entry != null && entry.isSimple() && entry.onlyKey() > 0 ? args[entry.onlyKey()] : null;
    }

    @Override
    public long executeInRun(CommandBatch batch, int db, byte[][] args, long beganNanos) {
        return callAndReport(batch, db, Objects.requireNonNull(table.find(args)), args, beganNanos);
    }

    /** Returns the time at which the command has ended. */
    private long callAndReport(CommandBatch batch, int db, CommandTable.Entry entry, byte[][] args, long beganNanos) {
        CostMeter meter = CostMeter.ofThread();
        CostMeter.Start start = meter.start(CommittableBatch.of(batch), beganNanos);
        call(batch, db, entry, args);
        long endedNanos = Stopwatch.nanos();
        AppliedCommands operators = shown;
        if (operators != null) {
            operators.ran(batch, db, entry, args, meter.endNested(start, CommittableBatch.of(batch), endedNanos, args));
        }
        return endedNanos;
    }

    private void call(CommandBatch batch, int db, CommandTable.Entry entry, byte[][] args) {
        try {
            Call call = new Call(batch, db, withOriginalName(args), caller(entry, db));
            CommandRunner.call(entry.command(), call);
            if (call.waiting() != null) {
                throw failed(batch, "the command would block");
            }
            if (batch.needs().hasLargeRows()) {
                batch.needs().countRetained(Call.heapBytes(args));
            }
        } catch (CommandException e) {
            countError(batch);
            throw new UnexecutableException(e.reply(), true);
        }
    }

    @Override
    public byte[][] withOriginalName(byte[][] args) {
        CommandTable.Entry entry = table.hasAliases() ? table.find(args[0]) : null;
        if (entry == null || Call.is(args[0], entry.command().name())) {
            return args;
        }
        byte[][] original = args.clone();
        original[0] = entry.command().name().getBytes(StandardCharsets.US_ASCII);
        return original;
    }

    private @Nullable Session caller(CommandTable.Entry entry, int db) {
        Session session = client;
        if (session == null || (!entry.is(Flag.RUNS_SCRIPT) && !entry.is(Flag.BLOCKING))) {
            return null;
        }
        session.db(db);
        return session;
    }

    /** Redis also replicates its dictionaries and suggestions, which no index and no supported command depends on. */
    private boolean skipsSearchCommand(byte[][] args) {
        if (ValueType.ofCommand(args[0]) != ValueType.INDEX) {
            return false;
        }
        String name = new String(args[0], StandardCharsets.US_ASCII).toUpperCase(Locale.ROOT);
        if (skippedSearchCommands.size() < MAX_REPORTED && skippedSearchCommands.add(name)) {
            LOG.warn("skipping a replicated search command that is not supported, now and in future command={}", name);
        }
        return true;
    }

    private static boolean isWithoutEffect(byte[] name) {
        return name.length <= LONGEST_WITHOUT_EFFECT
                && WITHOUT_EFFECT.contains(new String(name, StandardCharsets.US_ASCII).toLowerCase(Locale.ROOT));
    }

    private UnexecutableException failed(CommandBatch batch, String reason) {
        countError(batch);
        return new UnexecutableException(reason);
    }

    /** A command that fails on the link thread is repeated by the applier thread, and counted there. */
    private void countError(CommandBatch batch) {
        if (batch.mayWaitForDisk()) {
            counters.streamErrors.increment();
        }
    }

    @Override
    public boolean isExclusive(byte[][] args) {
        CommandTable.Entry entry = find(args);
        return entry != null && entry.isExclusive(args);
    }

    @Override
    public boolean copiesArguments(byte[][] args) {
        CommandTable.Entry entry = find(args);
        return entry != null
                && entry.is(Flag.DENYOOM) // the others store no argument
                && !entry.command().group().equals("string")
                && !entry.command().name().startsWith("restore"); // it reserves the heap for each element
    }

    @Override
    public boolean readsValues(byte[][] args) {
        CommandTable.Entry entry = find(args);
        return entry != null && !entry.command().headsOnly().test(args);
    }

    @Override
    public @Nullable DryRun dryRun(int db, byte[][] args) {
        CommandTable.Entry entry = find(args);
        return entry == null ? null : DryRuns.of(entry, db, withOriginalName(args));
    }

    @Override
    public boolean touchKey(byte[][] args, RowToucher into) {
        CommandTable.Entry entry = table.find(args);
        if (entry == null || entry.onlyKey() <= 0 || entry.onlyKey() >= args.length) {
            return false;
        }
        into.add(args[entry.onlyKey()], true);
        return entry.elements() != null;
    }

    @Override
    public void touchElements(byte[][] args, ElementToucher into) {
        CommandTable.Entry entry = table.find(args);
        ElementSpec named = entry == null ? null : entry.elements();
        if (entry != null && named != null) {
            named.touch(args, entry.onlyKey(), into);
        }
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

    @Override
    public void writtenKeys(int db, byte[][] args, ObjIntConsumer<byte[]> each) {
        CommandTable.Entry entry = find(args);
        if (entry == null) {
            return;
        }
        List<KeySpec> written = entry.command().keys().stream()
                .filter(spec -> !spec.access().contains(KeySpec.Access.RO))
                .toList();
        for (int index : KeySpec.keys(written, args)) {
            each.accept(args[index], db);
        }
        entry.command().eachKey(db, args, (key, ofDb) -> {
            if (ofDb != db) { // the destination of MOVE or COPY
                each.accept(key, ofDb);
            }
        });
    }

    private CommandTable.@Nullable Entry find(byte[][] args) {
        CommandTable.Entry entry = table.find(args);
        boolean runs = entry != null
                && entry.command().handler() != null
                && entry.command().accepts(args.length);
        return runs ? entry : null;
    }
}
