package io.cairn.server.command.sets;

import static io.cairn.server.command.Flag.DENYOOM;
import static io.cairn.server.command.Flag.FAST;
import static io.cairn.server.command.Flag.MOVABLEKEYS;
import static io.cairn.server.command.Flag.READONLY;
import static io.cairn.server.command.Flag.WRITE;
import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.DELETE;
import static io.cairn.server.command.KeySpec.Access.INSERT;
import static io.cairn.server.command.KeySpec.Access.OW;
import static io.cairn.server.command.KeySpec.Access.RO;
import static io.cairn.server.command.KeySpec.Access.RW;
import static io.cairn.server.command.KeySpec.Access.UPDATE;

import io.cairn.server.command.Command;
import io.cairn.server.command.ElementSpec;
import io.cairn.server.command.Handler;
import io.cairn.server.command.KeySpec;
import java.util.List;

/**
 * The declarations of all set commands.
 *
 * <p><i>Immutable.</i>
 */
public final class SetCommands {
    private SetCommands() {}

    /** All set commands. */
    public static List<Command> commands() {
        return List.of(
                set("sadd", -3, SetMembers::sadd)
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(KeySpec.one(1, RW, INSERT))
                        .elements(ElementSpec.from(2))
                        .build(),
                set("srem", -3, SetMembers::srem)
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, DELETE))
                        .elements(ElementSpec.from(2))
                        .build(),
                set("smove", 4, SetMembers::smove)
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, DELETE), KeySpec.one(2, RW, INSERT))
                        .build(),
                set("sismember", 3, SetMembers::sismember)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.one(1, RO))
                        .elements(ElementSpec.at(2))
                        .build(),
                set("smismember", -3, SetMembers::smismember)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .elements(ElementSpec.from(2))
                        .build(),
                set("scard", 2, SetMembers::scard)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.one(1, RO))
                        .build(),
                set("smembers", 2, SetMembers::smembers)
                        .flags(READONLY)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .build(),
                set("sscan", -3, SetMembers::sscan)
                        .flags(READONLY)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .build(),
                set("spop", -2, RandomMembers::spop)
                        .logs("SREM key member ...", "DEL key")
                        .flags(WRITE, FAST)
                        .keys(KeySpec.one(1, RW, ACCESS, DELETE))
                        .build(),
                set("srandmember", -2, RandomMembers::srandmember)
                        .flags(READONLY)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .build(),
                algebra("sinter", SetAlgebra::sinter).build(),
                cardinality("sintercard", SetAlgebra::sintercard).build(),
                cardinality("sunioncard", SetAlgebra::sunioncard).build(),
                cardinality("sdiffcard", SetAlgebra::sdiffcard).build(),
                algebra("sunion", SetAlgebra::sunion).build(),
                algebra("sdiff", SetAlgebra::sdiff).build(),
                store("sinterstore", SetAlgebra::sinterstore).build(),
                store("sunionstore", SetAlgebra::sunionstore).build(),
                store("sdiffstore", SetAlgebra::sdiffstore).build());
    }

    private static Command.Builder set(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler).group("set");
    }

    private static Command.Builder algebra(String name, Handler handler) {
        return set(name, -2, handler).flags(READONLY).keys(KeySpec.range(1, -1, 1, RO, ACCESS));
    }

    private static Command.Builder store(String name, Handler handler) {
        return set(name, -3, handler)
                .flags(WRITE, DENYOOM)
                .keys(KeySpec.one(1, OW, UPDATE), KeySpec.range(2, -1, 1, RO, ACCESS));
    }

    private static Command.Builder cardinality(String name, Handler handler) {
        return set(name, -3, handler).flags(READONLY, MOVABLEKEYS).keys(KeySpec.count(1, RO, ACCESS));
    }
}
