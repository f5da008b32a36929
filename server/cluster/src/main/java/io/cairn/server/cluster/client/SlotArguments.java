package io.cairn.server.cluster.client;

import io.cairn.server.cluster.Topology;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import java.util.BitSet;

/**
 * Parses slot numbers in command arguments.
 *
 * <p><i>Immutable.</i>
 */
final class SlotArguments {
    private SlotArguments() {}

    static int slot(byte[] arg) {
        long slot = Numbers.parseLongOr(arg, -1);
        if (slot < 0 || slot >= Topology.SLOTS) {
            throw new CommandException("ERR Invalid or out of range slot");
        }
        return (int) slot;
    }

    /** Parses an inclusive range and adds it to {@code slots}. */
    static void range(BitSet slots, byte[] from, byte[] to) {
        int first = slot(from);
        int last = slot(to);
        if (first > last) {
            throw new CommandException("ERR start slot number " + first + " is greater than end slot number " + last);
        }
        slots.set(first, last + 1);
    }

    /** Returns the error for missing, extra or unknown arguments. */
    static CommandException wrong(Call call) {
        return new CommandException(
                "ERR unknown subcommand or wrong number of arguments for '" + call.text(1) + "'. Try CLUSTER HELP.");
    }
}
