package io.cairn.server.command.strings;

import static io.cairn.server.command.Flag.DENYOOM;
import static io.cairn.server.command.Flag.FAST;
import static io.cairn.server.command.Flag.MOVABLEKEYS;
import static io.cairn.server.command.Flag.OFF_LOOP;
import static io.cairn.server.command.Flag.READONLY;
import static io.cairn.server.command.Flag.WRITE;
import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.DELETE;
import static io.cairn.server.command.KeySpec.Access.INSERT;
import static io.cairn.server.command.KeySpec.Access.OW;
import static io.cairn.server.command.KeySpec.Access.RM;
import static io.cairn.server.command.KeySpec.Access.RO;
import static io.cairn.server.command.KeySpec.Access.RW;
import static io.cairn.server.command.KeySpec.Access.UPDATE;
import static io.cairn.server.command.KeySpec.Access.VARIABLE_FLAGS;

import io.cairn.server.command.Command;
import io.cairn.server.command.KeySpec;
import java.util.List;
import java.util.Set;

/**
 * The declarations of all string commands.
 *
 * <p><i>Immutable.</i>
 */
public final class StringCommands {
    private StringCommands() {}

    /** All string commands. */
    public static List<Command> commands() {
        return List.of(
                Command.of("set", -3, StringValueCommands::set)
                        .logs(Command.AS_CALLED, "SET key value", "SET key value PXAT unix-time-milliseconds")
                        .flags(WRITE, DENYOOM)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE, VARIABLE_FLAGS))
                        .keyUse(SetOptions::useOfKey)
                        .headsOnly(args -> SetOptions.useOfKey(args).contains(OW))
                        .overwrites(SetOptions::isUnconditional)
                        .group("string")
                        .build(),
                Command.of("setnx", 3, StringValueCommands::setnx)
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(KeySpec.one(1, OW, INSERT))
                        .headsOnly()
                        .group("string")
                        .build(),
                Command.of("setex", 4, StringValueCommands::setex)
                        .logs("SET key value PXAT unix-time-milliseconds")
                        .flags(WRITE, DENYOOM)
                        .keys(KeySpec.one(1, OW, UPDATE))
                        .headsOnly()
                        .overwrites(args -> true)
                        .group("string")
                        .build(),
                Command.of("psetex", 4, StringValueCommands::psetex)
                        .logs("SET key value PXAT unix-time-milliseconds")
                        .flags(WRITE, DENYOOM)
                        .keys(KeySpec.one(1, OW, UPDATE))
                        .headsOnly()
                        .overwrites(args -> true)
                        .group("string")
                        .build(),
                Command.of("get", 2, StringValueCommands::get)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .group("string")
                        .build(),
                Command.of("getset", 3, StringValueCommands::getset)
                        .logs("SET key value")
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE))
                        .group("string")
                        .build(),
                Command.of("getdel", 2, StringValueCommands::getdel)
                        .logs("DEL key")
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, DELETE))
                        .group("string")
                        .build(),
                Command.of("getex", -2, StringValueCommands::getex)
                        .logs("DEL key", "UNLINK key", "PEXPIREAT key unix-time-milliseconds", "PERSIST key")
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE))
                        .group("string")
                        .build(),
                Command.of("mget", -2, StringValueCommands::mget)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.range(1, -1, 1, RO, ACCESS))
                        .group("string")
                        .build(),
                Command.of("mset", -3, StringValueCommands::mset)
                        .flags(WRITE, DENYOOM)
                        .keys(KeySpec.range(1, -1, 2, OW, UPDATE))
                        .headsOnly()
                        .group("string")
                        .build(),
                Command.of("msetnx", -3, StringValueCommands::msetnx)
                        .flags(WRITE, DENYOOM)
                        .keys(KeySpec.range(1, -1, 2, OW, INSERT))
                        .headsOnly()
                        .group("string")
                        .build(),
                Command.of("msetex", -4, StringValueCommands::msetex)
                        .logs("SET key value", "SET key value PXAT unix-time-milliseconds")
                        .flags(WRITE, DENYOOM, MOVABLEKEYS)
                        .keys(KeySpec.pairs(1, OW, UPDATE))
                        .headsOnly()
                        .group("string")
                        .build(),
                Command.of("delex", -2, StringValueCommands::delex)
                        .logs("DEL key")
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, DELETE, VARIABLE_FLAGS))
                        .keyUse(args -> Set.of(args.length == 2 ? RM : RW, DELETE))
                        .group("string")
                        .build(),
                Command.of("delifeq", 3, StringValueCommands::delifeq)
                        .logs("DEL key")
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RM, DELETE))
                        .group("string")
                        .build(),
                Command.of("digest", 2, StringValueCommands::digest)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .group("string")
                        .build(),
                Command.of("append", 3, Ranges::append)
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(KeySpec.one(1, RW, INSERT))
                        .group("string")
                        .build(),
                Command.of("strlen", 2, Ranges::strlen)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.one(1, RO))
                        .headsOnly()
                        .group("string")
                        .build(),
                Command.of("incr", 2, call -> Increments.incrby(call, 1))
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE))
                        .group("string")
                        .build(),
                Command.of("decr", 2, call -> Increments.incrby(call, -1))
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE))
                        .group("string")
                        .build(),
                Command.of("incrby", 3, call -> Increments.incrby(call, call.integer(2)))
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE))
                        .group("string")
                        .build(),
                Command.of("decrby", 3, Increments::decrby)
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE))
                        .group("string")
                        .build(),
                Command.of("incrbyfloat", 3, Increments::incrbyfloat)
                        .logs("SET key sum KEEPTTL")
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE))
                        .group("string")
                        .build(),
                Command.of("increx", -2, BoundedIncrement::increx)
                        .logs("SET key sum [KEEPTTL | PXAT unix-time-milliseconds]", "DEL key")
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE))
                        .group("string")
                        .build(),
                Command.of("getrange", 4, Ranges::getrange)
                        .flags(READONLY)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .group("string")
                        .build(),
                Command.of("substr", 4, Ranges::getrange)
                        .flags(READONLY)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .group("string")
                        .build(),
                Command.of("setrange", 4, Ranges::setrange)
                        .flags(WRITE, DENYOOM)
                        .keys(KeySpec.one(1, RW, UPDATE))
                        .group("string")
                        .build(),
                Command.of("lcs", -3, Lcs::lcs)
                        .flags(READONLY, OFF_LOOP)
                        .keys(KeySpec.range(1, 2, 1, RO, ACCESS))
                        .group("string")
                        .build());
    }
}
