package io.cairn.server.command.strings;

import static io.cairn.server.command.Flag.DENYOOM;
import static io.cairn.server.command.Flag.FAST;
import static io.cairn.server.command.Flag.READONLY;
import static io.cairn.server.command.Flag.WRITE;
import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.OW;
import static io.cairn.server.command.KeySpec.Access.RO;
import static io.cairn.server.command.KeySpec.Access.RW;
import static io.cairn.server.command.KeySpec.Access.UPDATE;
import static io.cairn.server.command.KeySpec.Access.VARIABLE_FLAGS;

import io.cairn.server.command.Command;
import io.cairn.server.command.KeySpec;
import java.util.List;

/**
 * The declarations of the bitmap commands.
 *
 * <p><i>Immutable.</i>
 */
public final class BitmapCommands {
    private BitmapCommands() {}

    /** All bitmap commands. */
    public static List<Command> commands() {
        return List.of(
                Command.of("setbit", 4, Bits::setbit)
                        .flags(WRITE, DENYOOM)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE))
                        .group("bitmap")
                        .build(),
                Command.of("getbit", 3, Bits::getbit)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .group("bitmap")
                        .build(),
                Command.of("bitcount", -2, BitSearch::bitcount)
                        .flags(READONLY)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .group("bitmap")
                        .build(),
                Command.of("bitpos", -3, BitSearch::bitpos)
                        .flags(READONLY)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .group("bitmap")
                        .build(),
                Command.of("bitop", -4, BitOperation::bitop)
                        .flags(WRITE, DENYOOM)
                        .keys(KeySpec.one(2, OW, UPDATE), KeySpec.range(3, -1, 1, RO, ACCESS))
                        .logs(Command.AS_CALLED, "SET key value", "APPEND key value", "DEL key")
                        .group("bitmap")
                        .build(),
                Command.of("bitfield", -2, BitFields::bitfield)
                        .flags(WRITE, DENYOOM)
                        .keys(KeySpec.one(1, RW, ACCESS, UPDATE, VARIABLE_FLAGS))
                        .keyUse(BitFields::useOfKey)
                        .group("bitmap")
                        .build(),
                Command.of("bitfield_ro", -2, BitFields::bitfieldRo)
                        .flags(READONLY, FAST)
                        .keys(KeySpec.one(1, RO, ACCESS))
                        .group("bitmap")
                        .build());
    }
}
