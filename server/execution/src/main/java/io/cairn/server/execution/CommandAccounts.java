package io.cairn.server.execution;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.server.command.CommandTable;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.command.WireSize;
import io.cairn.server.session.Session;
import io.cairn.server.stats.CommandCounters;
import io.cairn.server.stats.CommandLog;
import io.cairn.server.stats.Counters;
import io.cairn.server.stats.LatencyEvents;

/**
 * What operators are told of commands that have run: calls, time and errors, the slow ones and the large ones, the keys they had.
 *
 * <p><i>Confined to the thread that runs them.</i>
 */
final class CommandAccounts {
    private final Counters counters;
    private final CommandCounters commands;
    private long busyNanos;

    CommandAccounts(Counters counters, CommandCounters commands) {
        this.counters = counters;
        this.commands = commands;
    }

    /** A client's command has run. */
    void ran(CommandBatch batch, Session session, CommandTable.Entry entry, byte[][] args, Reply reply, long began) {
        busyNanos += ranWithin(session, entry, args, reply, began);
        batch.lookups().countInto(commands);
        note(counters.largeRequests, session, entry, args, WireSize.of(args));
        note(counters.largeReplies, session, entry, args, WireSize.of(reply));
    }

    /** What clients' commands have taken so far. */
    long busyNanos() {
        return busyNanos;
    }

    /** A command has run within another: EXEC, or a script. Returns how long that took. */
    long ranWithin(Session session, CommandTable.Entry entry, byte[][] args, Reply reply, long began) {
        if (reply instanceof Reply.Error error && !error.counted()) {
            counters.error(error.text());
        }
        long nanos = System.nanoTime() - began;
        session.countCommand();
        commands.called(entry.index(), nanos, reply instanceof Reply.Error);
        if (counters.hotKeys.isOn() && !session.isScript()) { // what a script does counts for its own keys
            HotKeysFeed.tell(counters.hotKeys, entry, args, reply, nanos);
        }
        if (counters.latencyEvents.isOn()) {
            String event = entry.is(Flag.FAST) ? LatencyEvents.FAST_COMMAND : LatencyEvents.COMMAND;
            counters.latencyEvents.add(event, nanos, System.currentTimeMillis());
        }
        note(counters.slowLog, session, entry, args, nanos / 1000);
        return nanos;
    }

    private static void note(CommandLog log, Session session, CommandTable.Entry entry, byte[][] args, long taken) {
        if (taken >= log.threshold() && !entry.is(Flag.SKIP_SLOWLOG)) {
            byte[][] shown = entry.command().secrets().redact(args);
            log.add(shown, taken, System.currentTimeMillis(), session.address(), session.name());
        }
    }

    /** Counts a call as failed that was counted when it began to wait. */
    void failedLater(CommandTable.Entry entry) {
        commands.failedLater(entry.index());
    }

    /** A command was refused before it ran. */
    void refused(CommandTable.Entry entry) {
        commands.refused(entry.index());
    }
}
