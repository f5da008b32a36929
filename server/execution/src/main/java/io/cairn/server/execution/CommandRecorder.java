package io.cairn.server.execution;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.command.WireSize;
import io.cairn.server.session.Session;
import io.cairn.server.stats.CommandCost;
import io.cairn.server.stats.CommandCounters;
import io.cairn.server.stats.CommandLog;
import io.cairn.server.stats.Counters;
import io.cairn.server.stats.LatencyEvents;

/**
 * Records executed commands in the command statistics, the slow log, the large request and reply logs, HOTKEYS and
 * the sample of reads.
 *
 * <p><i>Confined to the thread that runs the commands.</i>
 */
final class CommandRecorder {
    private final Counters counters;
    private final CommandCounters commands;
    private long busyNanos;

    CommandRecorder(Counters counters, CommandCounters commands) {
        this.counters = counters;
        this.commands = commands;
    }

    /** Records a top-level client command. */
    void ran(
            CommandBatch batch,
            Session session,
            CommandTable.Entry entry,
            byte[][] args,
            Reply reply,
            CommandCost cost) {
        busyNanos += cost.runNanos();
        ranWithin(session, entry, args, reply, cost);
        batch.lookups().countInto(commands);
        note(counters.largeRequests, session, entry, args, WireSize.of(args));
        note(counters.largeReplies, session, entry, args, WireSize.of(reply));
    }

    /** Total execution time of client commands so far, without their waits for the disk. */
    long busyNanos() {
        return busyNanos;
    }

    /** Records a command, which may be nested in EXEC or a script. */
    void ranWithin(Session session, CommandTable.Entry entry, byte[][] args, Reply reply, CommandCost cost) {
        if (reply instanceof Reply.Error error && !error.counted()) {
            counters.error(error.text());
        }
        session.countCommand();
        commands.called(entry.index(), cost, reply instanceof Reply.Error);
        if (counters.hotKeys.isOn() && !session.isScript()) { // a script's commands are attributed to the script's keys
            HotKeysFeed.report(counters, session.db(), entry, args, reply, cost);
        }
        if (counters.readSampler.isOn()) {
            sample(session, entry, args, reply);
        }
        if (counters.latencyEvents.isOn()) {
            String event = entry.is(Flag.FAST) ? LatencyEvents.FAST_COMMAND : LatencyEvents.COMMAND;
            counters.latencyEvents.add(event, cost.nanos(), counters.clock.wallMillis());
        }
        note(counters.slowLog, session, entry, args, cost.nanos() / 1000);
    }

    /** Subcommands, such as MEMORY USAGE, and clients with NO-TOUCH inspect keys that need not be hot. */
    private void sample(Session session, CommandTable.Entry entry, byte[][] args, Reply reply) {
        String name = entry.command().name();
        boolean readsKeys = entry.is(Flag.READONLY) && entry.usesOnlyDeclaredKeys() && !entry.is(Flag.RUNS_SCRIPT);
        if (readsKeys && name.indexOf('|') < 0 && !session.noTouch() && !(reply instanceof Reply.Error)) {
            counters.readSampler.add(session.db(), name, args);
        }
    }

    private void note(CommandLog log, Session session, CommandTable.Entry entry, byte[][] args, long taken) {
        if (taken >= log.threshold() && !entry.is(Flag.SKIP_SLOWLOG)) {
            byte[][] shown = entry.command().secrets().redact(args);
            log.add(shown, taken, counters.clock.wallMillis(), session.address(), session.name());
        }
    }

    /** Notes that a pool thread begins or ends its work for a client, whose commands count only when they end. */
    void busy(boolean isBusy) {
        commands.busy(isBusy);
    }

    /** Counts a failure of a call that was already counted when it blocked. */
    void failedLater(CommandTable.Entry entry) {
        commands.failedLater(entry.index());
    }

    /** Counts a command that was rejected before execution. */
    void refused(CommandTable.Entry entry) {
        commands.refused(entry.index());
    }
}
