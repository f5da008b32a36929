package io.cairn.server.command.lists;

import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;

/**
 * Helpers shared by the list commands.
 *
 * <p><i>Immutable.</i>
 */
final class ListCalls {
    private ListCalls() {}

    static Command.Builder declare(String name, int arity, Handler handler, Flag... flags) {
        return Command.of(name, arity, handler).flags(flags).group("list");
    }

    /** Parses LEFT or RIGHT, and returns true for LEFT (the head). */
    static boolean isHead(Call call, int index) {
        if (call.is(index, "left")) {
            return true;
        }
        if (call.is(index, "right")) {
            return false;
        }
        throw CommandException.syntax();
    }

    static Reply bulks(List<byte[]> items) {
        List<Reply> replies = new ArrayList<>(items.size());
        for (byte[] item : items) {
            replies.add(Reply.bulk(item));
        }
        return Reply.array(replies);
    }
}
