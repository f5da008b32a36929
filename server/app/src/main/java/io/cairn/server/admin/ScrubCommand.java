package io.cairn.server.admin;

import io.cairn.engine.maintenance.Scrubber;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Reply;

/**
 * The SCRUB command, which starts a verification of all data files ahead of its schedule.
 *
 * <p><i>Immutable.</i>
 */
public final class ScrubCommand {
    private ScrubCommand() {}

    public static Command of(Scrubber scrubber) {
        return Command.of("scrub", 1, call -> {
                    if (!scrubber.request()) {
                        throw new CommandException("ERR a scrub is already in progress");
                    }
                    return Reply.simple("Background scrub started");
                })
                .flags(Flag.ADMIN, Flag.NOSCRIPT, Flag.NO_MULTI, Flag.STALE)
                .group("server")
                .build();
    }
}
