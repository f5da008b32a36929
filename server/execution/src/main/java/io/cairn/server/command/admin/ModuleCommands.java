package io.cairn.server.command.admin;

import static io.cairn.server.command.Flag.ADMIN;
import static io.cairn.server.command.Flag.NOSCRIPT;
import static io.cairn.server.command.Flag.NO_ASYNC_LOADING;

import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.Modules;
import java.util.List;

/**
 * MODULE. It lists the built-in {@link Modules}, and loads none.
 *
 * <p><i>Immutable.</i>
 */
public final class ModuleCommands {
    private static final Handler REFUSE = call -> {
        throw new CommandException("ERR MODULE command not allowed. Cairn cannot load modules.");
    };

    private ModuleCommands() {}

    /** The command definition. */
    public static List<Command> commands() {
        return List.of(Command.container("module")
                .group("server")
                .sub(sub("list", 2, call -> Modules.list()))
                .sub(sub("load", -3, REFUSE).flags(NO_ASYNC_LOADING))
                .sub(sub("loadex", -3, REFUSE).flags(NO_ASYNC_LOADING))
                .sub(sub("unload", 3, REFUSE).flags(NO_ASYNC_LOADING))
                .sub(Help.of("module", "server", "LIST", "    List the modules whose data types are built in."))
                .build());
    }

    private static Command.Builder sub(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler).flags(ADMIN, NOSCRIPT).group("server");
    }
}
