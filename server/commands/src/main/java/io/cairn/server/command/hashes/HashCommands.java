package io.cairn.server.command.hashes;

import static io.cairn.server.command.Flag.DENYOOM;
import static io.cairn.server.command.Flag.FAST;
import static io.cairn.server.command.Flag.READONLY;
import static io.cairn.server.command.Flag.WRITE;
import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.DELETE;
import static io.cairn.server.command.KeySpec.Access.INSERT;
import static io.cairn.server.command.KeySpec.Access.RO;
import static io.cairn.server.command.KeySpec.Access.RW;
import static io.cairn.server.command.KeySpec.Access.UPDATE;

import io.cairn.server.command.Command;
import io.cairn.server.command.ElementSpec;
import io.cairn.server.command.Handler;
import io.cairn.server.command.KeySpec;
import java.util.ArrayList;
import java.util.List;

/**
 * The declarations of all hash commands.
 *
 * <p><i>Immutable.</i>
 */
public final class HashCommands {
    private HashCommands() {}

    /** All hash commands. */
    public static List<Command> commands() {
        List<Command> all = new ArrayList<>(FieldExpiry.commands());
        all.addAll(FieldValues.commands());
        all.add(HashImport.command());
        all.addAll(List.of(
                change("hset", -4, HashWrites::hset, UPDATE)
                        .elements(ElementSpec.every(2, 2))
                        .build(),
                change("hsetnx", 4, HashWrites::hsetnx, INSERT)
                        .logs(Command.AS_CALLED, "HDEL key field")
                        .elements(ElementSpec.at(2))
                        .build(),
                change("hmset", -4, HashWrites::hmset, UPDATE)
                        .elements(ElementSpec.every(2, 2))
                        .build(),
                Command.of("hdel", -3, HashWrites::hdel)
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, DELETE))
                        .group("hash")
                        .elements(ElementSpec.from(2))
                        .build(),
                Command.of("hincrby", 4, HashWrites::hincrby)
                        .logs(Command.AS_CALLED, "HDEL key field")
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE))
                        .group("hash")
                        .elements(ElementSpec.at(2))
                        .build(),
                Command.of("hincrbyfloat", 4, HashWrites::hincrbyfloat)
                        .logs(
                                "HSET key field sum",
                                "HPEXPIREAT key unix-time-milliseconds FIELDS 1 field",
                                "HDEL key field")
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE))
                        .group("hash")
                        .elements(ElementSpec.at(2))
                        .build(),
                lookup("hget", 3, HashReads::hget, RO, ACCESS)
                        .elements(ElementSpec.at(2))
                        .build(),
                lookup("hmget", -3, HashReads::hmget, RO, ACCESS)
                        .elements(ElementSpec.from(2))
                        .build(),
                lookup("hexists", 3, HashReads::hexists, RO)
                        .elements(ElementSpec.at(2))
                        .build(),
                lookup("hlen", 2, HashReads::hlen, RO).build(),
                lookup("hstrlen", 3, HashReads::hstrlen, RO)
                        .elements(ElementSpec.at(2))
                        .build(),
                whole("hgetall", 2, HashReads::hgetall).build(),
                whole("hkeys", 2, HashReads::hkeys).build(),
                whole("hvals", 2, HashReads::hvals).build(),
                whole("hrandfield", -2, HashReads::hrandfield).build(),
                whole("hscan", -3, HashReads::hscan).build()));
        return all;
    }

    private static Command.Builder change(String name, int arity, Handler handler, KeySpec.Access access) {
        return Command.of(name, arity, handler)
                .flags(WRITE, DENYOOM, FAST)
                .keys(KeySpec.one(1, RW, access))
                .group("hash");
    }

    private static Command.Builder lookup(String name, int arity, Handler handler, KeySpec.Access... access) {
        return Command.of(name, arity, handler)
                .flags(READONLY, FAST)
                .keys(KeySpec.one(1, access))
                .group("hash");
    }

    private static Command.Builder whole(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler)
                .flags(READONLY)
                .keys(KeySpec.one(1, RO, ACCESS))
                .group("hash");
    }
}
