package io.cairn.server.backup.tool;

import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.Json;
import io.cairn.server.tool.JsonOption;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The subcommand {@code cairn backup claim}. */
@Command(
        name = "claim",
        description =
                "Makes a running server the owner of its archive, and starts a new history there with a base backup. Run this"
                        + " if the server replaces the previous owner, or if the archive was emptied.",
        sortOptions = false)
@Examples({"cairn backup claim -p 6379"})
final class ClaimCommand implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ServerAddress server = new ServerAddress();

    @Mixin
    private JsonOption json = new JsonOption();

    ClaimCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        try (ServerSession connection = server.connect()) {
            String name = connection.call("BACKUP", "CLAIM");
            if (json.isSet()) {
                console.json(Json.object("name", name));
            } else {
                console.line("the server owns its archive; the new history starts with base backup %s", name);
            }
            return 0;
        }
    }
}
