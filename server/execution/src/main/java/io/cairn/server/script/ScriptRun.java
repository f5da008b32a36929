package io.cairn.server.script;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.Gathered;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;
import io.cairn.server.command.functions.FunctionEngine;
import io.cairn.server.session.Session;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of a script or function.
 *
 * <p>It is one unit of its turn: it can be abandoned wherever it stands, to be run again from the start where waiting is
 * allowed, and so can be ended by SCRIPT KILL even when it has written: nothing of it was seen by anybody.
 *
 * <p>A script in exclusive mode (after FLUSHALL or SWAPDB) blocks all clients, including one that would kill it, so it is aborted when it would
 * count as busy. A script that only holds the locks of all keys is not. No script delays a role change or a shutdown. When the server aborts a
 * script, a transaction around it is rolled back too.
 *
 * <p><i>Confined to the batch's thread</i>, but for what says otherwise.
 */
final class ScriptRun {
    /** A script that runs longer on an event loop is run again from the start on a disk thread, where it may last. */
    private static final long LOOP_NANOS = 2_000_000;

    /** After so many commands it is asked whether it must end, as now and then in between. */
    private static final int CALLS_UNASKED = 8;

    /** One that has run for so long ends for a change of role or a shutdown; others will have ended by themselves. */
    private static final long SPARED_NANOS = 100_000_000;

    /** Whether it is a script or a function: which of the commands that kill ends it. */
    enum Kind {
        SCRIPT("Script killed by user with SCRIPT KILL..."),
        FUNCTION("Script killed by user with FUNCTION KILL...");

        final String killed;

        Kind(String killed) {
            this.killed = killed;
        }
    }

    private final Kind kind;
    private final String name;
    private final Call of;
    private final CommandBatch batch;
    private final Session session;
    private final ScriptedCommands commands;
    private final LongSupplier busyMillis;
    private final Set<ScriptedCommands.Limit> limits;
    private final long startNanos = System.nanoTime();
    private int calls;
    private int protocol = 2;
    private volatile boolean killed;
    private boolean hasLeft;
    private @Nullable RuntimeException abandoned;

    /** A run of the script or function {@code name} for the client that calls. */
    ScriptRun(
            Kind kind,
            String name,
            Call of,
            ScriptedCommands commands,
            Set<ScriptedCommands.Limit> limits,
            LongSupplier busyMillis) {
        this.busyMillis = busyMillis;
        this.kind = kind;
        this.name = name;
        this.of = of;
        this.batch = of.batch();
        this.session = Session.of(of);
        this.commands = commands;
        this.limits = limits;
    }

    /** For its reply. */
    Gathered gather() {
        return batch.wants().gather(0);
    }

    Kind kind() {
        return kind;
    }

    /** The script's digest or the function's name. */
    String name() {
        return name;
    }

    private long nanos() {
        return System.nanoTime() - startNanos;
    }

    /** Whether it has run for longer; from any thread. */
    boolean isLong(long millis) {
        return nanos() > millis * 1_000_000;
    }

    /** Whether it runs in the batch that is known as this owner of keys; from any thread. */
    boolean isOf(int owner) {
        return batch.owner() == owner;
    }

    /** What FUNCTION STATS says of it; from any thread. */
    FunctionEngine.Running described() {
        return new FunctionEngine.Running(name, List.of(of.args()), nanos() / 1_000_000);
    }

    int protocol() {
        return protocol;
    }

    void protocol(int next) {
        protocol = next;
        session.scriptProtocol(next);
    }

    /** Ends it soon, from any thread; false if it has ended here, to begin again elsewhere. */
    synchronized boolean kill() {
        killed |= !hasLeft;
        return killed;
    }

    private RuntimeException killedError() {
        return new CommandException("ERR " + kind.killed + " script: " + name);
    }

    /** Why a run has ended that was to begin again elsewhere: if it was killed meanwhile, the client that did so was told that it ends. */
    synchronized RuntimeException unlessKilled(WouldBlockException again) {
        hasLeft = true;
        return killed ? killedError() : again;
    }

    /** Ends it for that reason. */
    void abandon(RuntimeException reason) {
        abandoned = reason;
    }

    /** Why it was ended before its time, or null. */
    @Nullable
    RuntimeException abandoned() {
        return abandoned;
    }

    /** Whether it comes from the append-only file of a Redis before 7.0. */
    boolean isReplayed() {
        return batch.isStreaming();
    }

    /** Whether it may take as long as it likes here. */
    boolean mayLast() {
        return batch.mayWaitForDisk();
    }

    /** Ends it here, to be run again where it may last; false if that is here. */
    boolean leave() {
        if (!mayLast() && abandoned == null) {
            abandoned = WouldBlockException.INSTANCE;
        }
        return abandoned != null;
    }

    /** Called now and then while it runs: whether it must end. */
    boolean mustEnd() {
        if (abandoned == null && killed) {
            abandoned = killedError();
        } else if (abandoned == null && batch.handle().isPreempted() && nanos() > SPARED_NANOS) {
            abandoned = CommandException.abortingTransaction(
                    "ERR a script was ended and what it wrote undone, for this node changes its role or ends script: "
                            + name);
        } else if (abandoned == null && batch.isExclusive() && isLong(busyMillis.getAsLong())) {
            abandoned = CommandException.abortingTransaction(
                    "ERR a script that runs alone was ended after busy-reply-threshold milliseconds script: " + name);
        } else if (abandoned == null && !batch.mayWaitForDisk() && nanos() > LOOP_NANOS) {
            abandoned = WouldBlockException.INSTANCE;
        }
        return abandoned != null;
    }

    /**
     * Runs a command for the script.
     *
     * @return null if the script must end
     * @throws CommandException if the command is refused or fails
     */
    @Nullable
    Reply call(byte[][] args) {
        if ((killed || abandoned != null || ++calls % CALLS_UNASKED == 0) && mustEnd()) {
            return null;
        }
        try {
            return commands.run(batch, session, args, limits);
        } catch (WouldBlockException | StorageException e) {
            abandoned = e;
            return null;
        }
    }

    /** Whether the client may make a call; there must be such a command. */
    boolean mayCall(byte[][] args) {
        return commands.mayCall(session, args);
    }
}
