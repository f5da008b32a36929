package io.cairn.server.command.sortedsets;

import io.cairn.engine.types.element.Scored;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;

/**
 * The declarations of the sorted set commands, and the operations that other command families reuse.
 *
 * <p><i>Immutable.</i>
 */
public final class SortedSetCommands {
    private SortedSetCommands() {}

    /** All sorted set commands. */
    public static List<Command> commands() {
        List<Command> commands = new ArrayList<>();
        commands.addAll(ScoreChanges.commands());
        commands.addAll(ScoreLookups.commands());
        commands.addAll(Pops.commands());
        commands.addAll(BlockingPops.commands());
        commands.addAll(RangeCommands.commands());
        commands.addAll(RangeRemovals.commands());
        commands.addAll(Algebra.commands());
        return commands;
    }

    /** Runs a call with the arguments of ZADD. */
    public static Reply zadd(Call call) {
        return ScoreChanges.zadd(call, false);
    }

    /**
     * Replaces the value at a key with a new sorted set, or deletes the key if there are no members. The reply is the
     * number of members.
     */
    public static Reply store(Call call, String event, byte[] key, List<Scored> members) {
        return RangeCommands.store(call, event, key, members);
    }
}
