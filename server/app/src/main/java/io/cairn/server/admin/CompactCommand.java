package io.cairn.server.admin;

import io.cairn.engine.Engine;
import io.cairn.engine.purge.Purge;
import io.cairn.engine.purge.PurgeStatus;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.ManualCompaction;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;
import io.cairn.server.command.connection.AccessLog;
import io.cairn.server.session.AuditLog;
import io.cairn.server.session.Session;
import io.cairn.server.stats.CommandLog;
import io.cairn.server.stats.Counters;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The COMPACT command, which starts or cancels a compaction of this node's whole row store, or a {@link Purge}.
 *
 * <p><i>Immutable.</i>
 */
public final class CompactCommand {
    private CompactCommand() {}

    public static Command of(Engine engine, Counters counters, AccessLog accessLog) {
        return Command.of("compact", -1, call -> compact(call, engine, counters, accessLog))
                .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_MULTI, Flag.STALE)
                .group("server")
                .build();
    }

    private static Reply compact(Call call, Engine engine, Counters counters, AccessLog accessLog) {
        Purge purge = engine.janitor().purge();
        ManualCompaction manual = engine.keyspace().store() instanceof DiskStore store
                ? store.compactions().manual()
                : null;
        if (call.count() == 2 && call.is(1, "purge")) {
            if ((manual != null && manual.status().isInProgress()) || !purge.start()) {
                throw inProgress();
            }
            AuditLog.record(Session.of(call), "COMPACT PURGE");
            forgetPastCommands(counters, accessLog);
        } else if (call.count() == 2 && call.is(1, "cancel")) {
            if (!purge.cancel() && !require(manual).cancel()) {
                throw new CommandException("ERR no manual compaction is in progress");
            }
        } else if (call.count() > 1) {
            throw CommandException.syntax();
        } else if (purge.status().state() == PurgeStatus.State.IN_PROGRESS
                || !require(manual).start()) {
            throw inProgress();
        }
        return Reply.OK;
    }

    /** These records are only in memory, but show keys and values. */
    private static void forgetPastCommands(Counters counters, AccessLog accessLog) {
        List.of(counters.slowLog, counters.largeRequests, counters.largeReplies).forEach(CommandLog::clear);
        accessLog.clear();
        counters.hotKeys.clearSharedResult(counters.clock.monotonicMillis());
    }

    private static ManualCompaction require(@Nullable ManualCompaction manual) {
        if (manual == null) {
            throw new CommandException("ERR COMPACT requires engine rocksdb, except with PURGE");
        }
        return manual;
    }

    private static CommandException inProgress() {
        return new CommandException("ERR a manual compaction is already in progress");
    }
}
