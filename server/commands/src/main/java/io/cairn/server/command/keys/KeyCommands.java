package io.cairn.server.command.keys;

import static io.cairn.server.command.Flag.ASKING;
import static io.cairn.server.command.Flag.DENYOOM;
import static io.cairn.server.command.Flag.FAST;
import static io.cairn.server.command.Flag.LOADING;
import static io.cairn.server.command.Flag.MOVABLEKEYS;
import static io.cairn.server.command.Flag.OFF_LOOP;
import static io.cairn.server.command.Flag.READONLY;
import static io.cairn.server.command.Flag.STALE;
import static io.cairn.server.command.Flag.WHOLE_KEYSPACE;
import static io.cairn.server.command.Flag.WRITE;
import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.DELETE;
import static io.cairn.server.command.KeySpec.Access.INSERT;
import static io.cairn.server.command.KeySpec.Access.OW;
import static io.cairn.server.command.KeySpec.Access.RM;
import static io.cairn.server.command.KeySpec.Access.RO;
import static io.cairn.server.command.KeySpec.Access.RW;
import static io.cairn.server.command.KeySpec.Access.UPDATE;

import io.cairn.server.command.Command;
import io.cairn.server.command.Handler;
import io.cairn.server.command.KeySpec;
import java.util.List;

/**
 * The declarations of the commands on keys.
 *
 * <p><i>Immutable.</i>
 */
public final class KeyCommands {
    private KeyCommands() {}

    /** All commands on keys. */
    public static List<Command> commands() {
        return List.of(
                Command.of("del", -2, KeyNameCommands::delete)
                        .flags(WRITE)
                        .keys(KeySpec.range(1, -1, 1, RM, DELETE))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("unlink", -2, KeyNameCommands::delete)
                        .flags(WRITE, FAST)
                        .keys(KeySpec.range(1, -1, 1, RM, DELETE))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("exists", -2, KeyNameCommands::exists)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.range(1, -1, 1, RO))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("touch", -2, KeyNameCommands::touch)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.range(1, -1, 1, RO))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("type", 2, KeyNameCommands::type)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.one(1, RO))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("rename", 3, KeyNameCommands::rename)
                        .flags(WRITE)
                        .keys(KeySpec.one(1, RW, ACCESS, DELETE), KeySpec.one(2, OW, UPDATE))
                        .group("generic")
                        .build(),
                Command.of("renamenx", 3, KeyNameCommands::renamenx)
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, DELETE), KeySpec.one(2, OW, INSERT))
                        .group("generic")
                        .build(),
                Command.of("copy", -3, KeyNameCommands::copy)
                        .flags(WRITE, DENYOOM)
                        .keys(KeySpec.one(1, RO, ACCESS), KeySpec.one(2, OW, UPDATE))
                        .otherKeys(KeyNameCommands::keyOfCopy)
                        .group("generic")
                        .build(),
                Command.of("move", 3, KeyNameCommands::move)
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE))
                        .otherKeys(KeyNameCommands::keyMovedTo)
                        .group("generic")
                        .build(),
                Command.of("expire", -3, Deadlines::expire)
                        .logs("PEXPIREAT key unix-time-milliseconds [NX|XX|GT|LT]", "DEL key", "UNLINK key")
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, UPDATE))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("pexpire", -3, Deadlines::pexpire)
                        .logs("PEXPIREAT key unix-time-milliseconds [NX|XX|GT|LT]", "DEL key", "UNLINK key")
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, UPDATE))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("expireat", -3, Deadlines::expireat)
                        .logs("PEXPIREAT key unix-time-milliseconds [NX|XX|GT|LT]", "DEL key", "UNLINK key")
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, UPDATE))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("pexpireat", -3, Deadlines::pexpireat)
                        .logs("PEXPIREAT key unix-time-milliseconds [NX|XX|GT|LT]", "DEL key", "UNLINK key")
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, UPDATE))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("ttl", 2, Deadlines::ttl)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("pttl", 2, Deadlines::pttl)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("expiretime", 2, Deadlines::expiretime)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("pexpiretime", 2, Deadlines::pexpiretime)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("persist", 2, Deadlines::persist)
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, UPDATE))
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("scan", -2, Iteration::scan)
                        .flags(READONLY, WHOLE_KEYSPACE)
                        .group("generic")
                        .build(),
                Command.of("keys", 2, Iteration::keys)
                        .flags(READONLY, WHOLE_KEYSPACE, OFF_LOOP)
                        .categories("dangerous")
                        .group("generic")
                        .build(),
                Command.of("randomkey", 1, Iteration::randomkey)
                        .flags(READONLY, WHOLE_KEYSPACE)
                        .group("generic")
                        .build(),
                Command.of("sort", -2, Sort::sort)
                        .flags(WRITE, DENYOOM, MOVABLEKEYS)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .otherKeys(Sort::otherKeys)
                        .categories("set", "sortedset", "list", "dangerous", "-keyspace")
                        .logs(Command.AS_CALLED, "DEL key", Sort.STORED)
                        .group("generic")
                        .build(),
                Command.of("sort_ro", -2, Sort::sortRo)
                        .flags(READONLY, MOVABLEKEYS)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .otherKeys(Sort::otherKeys)
                        .categories("set", "sortedset", "list", "dangerous", "-keyspace")
                        .group("generic")
                        .build(),
                Command.of("dump", 2, Dumps::dump)
                        .flags(READONLY)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .group("generic")
                        .build(),
                Command.of("restore", -4, Dumps::restore)
                        .logs(
                                Command.AS_CALLED,
                                "RESTORE key unix-time-milliseconds payload ABSTTL ...",
                                "HPEXPIREAT key unix-time-milliseconds FIELDS n field ...",
                                "DEL key")
                        .flags(WRITE, DENYOOM)
                        .keys(KeySpec.one(1, OW, UPDATE))
                        .categories("dangerous")
                        .headsOnly()
                        .group("generic")
                        .build(),
                Command.of("restore-asking", -4, Dumps::restore)
                        .logs(
                                Command.AS_CALLED,
                                "RESTORE-ASKING key unix-time-milliseconds payload ABSTTL ...",
                                "DEL key")
                        .flags(WRITE, DENYOOM, ASKING)
                        .keys(KeySpec.one(1, OW, UPDATE))
                        .categories("keyspace", "dangerous")
                        .headsOnly()
                        .group("server")
                        .build(),
                object());
    }

    private static Command object() {
        return Command.container("object")
                .group("generic")
                .sub(Command.of("help", 2, ObjectCommands::help).flags(LOADING, STALE))
                .sub(ofKey("encoding", ObjectCommands::encoding))
                .sub(ofKey("freq", ObjectCommands::freq))
                .sub(ofKey("idletime", ObjectCommands::idletime))
                .sub(ofKey("refcount", ObjectCommands::refcount))
                .build();
    }

    private static Command.Builder ofKey(String name, Handler handler) {
        return Command.of(name, 3, handler)
                .flags(READONLY)
                .keys(KeySpec.one(2, RO))
                .headsOnly();
    }
}
