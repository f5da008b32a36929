package io.cairn.server.command.bloom;

import static io.cairn.server.command.Flag.DENYOOM;
import static io.cairn.server.command.Flag.FAST;
import static io.cairn.server.command.Flag.READONLY;
import static io.cairn.server.command.Flag.WRITE;
import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.RO;
import static io.cairn.server.command.KeySpec.Access.RW;
import static io.cairn.server.command.KeySpec.Access.UPDATE;

import io.cairn.server.command.Command;
import io.cairn.server.command.Handler;
import io.cairn.server.command.KeySpec;
import java.util.List;

/**
 * The declarations of all commands on Bloom filters.
 *
 * <p><i>Immutable.</i>
 */
public final class BloomCommands {
    private static final String CREATION = "BF.INSERT key CAPACITY n ERROR rate EXPANSION n [NONSCALING] ITEMS item...";

    private BloomCommands() {}

    /** All Bloom filter commands. */
    public static List<Command> commands() {
        return List.of(
                write("bf.reserve", -4, BloomWrites::reserve)
                        .logs("BF.RESERVE key rate capacity EXPANSION n", "BF.RESERVE key rate capacity NONSCALING")
                        .flags(FAST)
                        .build(),
                write("bf.add", 3, BloomWrites::add)
                        .logs(Command.AS_CALLED, CREATION)
                        .build(),
                write("bf.madd", -3, BloomWrites::madd)
                        .logs(Command.AS_CALLED, CREATION)
                        .build(),
                write("bf.insert", -4, BloomWrites::insert)
                        .logs(Command.AS_CALLED, CREATION)
                        .build(),
                write("bf.loadchunk", 4, BloomWrites::loadChunk).build(),
                read("bf.exists", 3, BloomReads::exists).build(),
                read("bf.mexists", -3, BloomReads::mexists).build(),
                read("bf.card", 2, BloomReads::card).flags(FAST).build(),
                read("bf.info", -2, BloomReads::info).flags(FAST).build(),
                read("bf.debug", 2, BloomReads::debug).build(),
                read("bf.scandump", 3, BloomReads::scanDump).build());
    }

    private static Command.Builder write(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler)
                .flags(WRITE, DENYOOM)
                .keys(KeySpec.one(1, RW, ACCESS, UPDATE))
                .group("bloom");
    }

    private static Command.Builder read(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler)
                .flags(READONLY)
                .keys(KeySpec.one(1, RO, ACCESS))
                .group("bloom");
    }
}
