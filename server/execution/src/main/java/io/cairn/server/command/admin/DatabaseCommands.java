package io.cairn.server.command.admin;

import static io.cairn.server.command.Flag.EXCLUSIVE;
import static io.cairn.server.command.Flag.FAST;
import static io.cairn.server.command.Flag.READONLY;
import static io.cairn.server.command.Flag.WHOLE_KEYSPACE;
import static io.cairn.server.command.Flag.WRITE;
import static io.cairn.server.command.Flag.WRITES_ALL_KEYS;

import io.cairn.engine.keyspace.batch.WholeDatabases;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.server.session.AuditLog;
import java.util.List;

/**
 * FLUSHDB, FLUSHALL, SWAPDB and DBSIZE. All run in constant time; flushed data is reclaimed in the background.
 *
 * <p><i>Immutable.</i>
 */
public final class DatabaseCommands {
    private DatabaseCommands() {}

    /** The command definitions. */
    public static List<Command> commands() {
        return List.of(
                Command.of("flushdb", -1, DatabaseCommands::flushDb)
                        .flags(WRITE, EXCLUSIVE, WRITES_ALL_KEYS)
                        .categories("keyspace", "dangerous")
                        .group("server")
                        .build(),
                Command.of("flushall", -1, DatabaseCommands::flushAll)
                        .flags(WRITE, EXCLUSIVE, WRITES_ALL_KEYS)
                        .categories("keyspace", "dangerous")
                        .group("server")
                        .build(),
                Command.of("swapdb", 3, DatabaseCommands::swapDb)
                        .flags(WRITE, FAST, EXCLUSIVE, WRITES_ALL_KEYS)
                        .categories("keyspace", "dangerous")
                        .group("server")
                        .build(),
                Command.of("dbsize", 1, DatabaseCommands::size)
                        .flags(READONLY, FAST, WHOLE_KEYSPACE)
                        .categories("keyspace")
                        .group("server")
                        .build());
    }

    private static void requireMode(Call call) {
        boolean known = call.count() == 1 || (call.count() == 2 && (call.is(1, "async") || call.is(1, "sync")));
        if (!known) {
            throw CommandException.syntax();
        }
    }

    private static Reply size(Call call) {
        WholeDatabases whole = call.batch().whole();
        return Reply.integer(whole.betweenCommits(() -> whole.keys(call.db())));
    }

    private static Reply flushDb(Call call) {
        requireMode(call);
        long keys = call.batch().whole().keys(call.db());
        call.changed(keys);
        call.batch().whole().flush(call.db());
        AuditLog.recordWrite(call, "FLUSHDB db=" + call.db() + " keys=" + keys);
        return Reply.OK;
    }

    private static Reply flushAll(Call call) {
        requireMode(call);
        long keys = call.batch().whole().flushAll();
        call.changed(keys);
        AuditLog.recordWrite(call, "FLUSHALL keys=" + keys);
        return Reply.OK;
    }

    private static Reply swapDb(Call call) {
        if (call.batch().hasSlots()) {
            throw new CommandException("ERR SWAPDB is not allowed in cluster mode");
        }
        int one = database(call, 1, "first");
        int other = database(call, 2, "second");
        int databases = call.batch().databases();
        if (one < 0 || one >= databases || other < 0 || other >= databases) {
            throw new CommandException("ERR DB index is out of range");
        }
        if (one != other) {
            call.batch().whole().swap(one, other);
        }
        call.changed();
        AuditLog.recordWrite(call, "SWAPDB db=" + one + " other_db=" + other);
        return Reply.OK;
    }

    private static int database(Call call, int index, String which) {
        long db = Numbers.parseLongOr(call.arg(index), Long.MIN_VALUE);
        if (db != (int) db) {
            throw new CommandException("ERR invalid " + which + " DB index");
        }
        return (int) db;
    }
}
