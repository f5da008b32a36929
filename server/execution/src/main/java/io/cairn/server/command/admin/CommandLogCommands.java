package io.cairn.server.command.admin;

import static io.cairn.server.command.Flag.ADMIN;
import static io.cairn.server.command.Flag.LOADING;
import static io.cairn.server.command.Flag.STALE;

import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import io.cairn.server.stats.CommandLog;
import io.cairn.server.stats.Counters;
import java.util.List;

/**
 * Valkey's COMMANDLOG: the logs of slow commands, large requests and large replies.
 *
 * <p><i>Thread-safe.</i>
 */
public final class CommandLogCommands {
    private final Counters counters;

    public CommandLogCommands(Counters counters) {
        this.counters = counters;
    }

    /** The command definition. */
    public List<Command> commands() {
        return List.of(Command.container("commandlog")
                .group("server")
                .sub(sub("get", 4, this::get))
                .sub(sub("len", 3, call -> Reply.integer(log(call, 2).size())))
                .sub(sub("reset", 3, this::reset))
                .sub(Help.of(
                        "commandlog",
                        "server",
                        "GET <count> <type>",
                        "    Return the newest entries (-1 for all) of a log: slow, large-request or large-reply.",
                        "    Each entry has an id, timestamp, microseconds or bytes, arguments, client address and",
                        "    client name.",
                        "LEN <type>",
                        "    Count the entries that a log holds.",
                        "RESET <type>",
                        "    Clear a log."))
                .build());
    }

    private static Command.Builder sub(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler).flags(ADMIN, LOADING, STALE).group("server");
    }

    private CommandLog log(Call call, int index) {
        if (call.is(index, "slow")) {
            return counters.slowLog;
        } else if (call.is(index, "large-request")) {
            return counters.largeRequests;
        } else if (call.is(index, "large-reply")) {
            return counters.largeReplies;
        }
        throw new CommandException("ERR type should be one of the following: slow, large-request, large-reply");
    }

    private Reply get(Call call) {
        long count = Numbers.parseLongOr(call.arg(2), Long.MIN_VALUE);
        if (count < -1) {
            throw new CommandException("ERR count should be greater than or equal to -1");
        }
        return Reply.array(log(call, 3).last(count == -1 ? Long.MAX_VALUE : count).stream()
                .map(SlowLogCommands::entry)
                .toList());
    }

    private Reply reset(Call call) {
        log(call, 2).clear();
        return Reply.OK;
    }
}
