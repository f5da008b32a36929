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

/** The subcommand {@code cairn backup flush}. */
@Command(
        name = "flush",
        description =
                "Archives a running server's pending WAL now, and waits until that is done. Run this before a restore.",
        sortOptions = false)
@Examples({"cairn backup flush -p 6379"})
final class FlushCommand implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ServerAddress server = new ServerAddress();

    @Mixin
    private JsonOption json = new JsonOption();

    FlushCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        try (ServerSession connection = server.connect()) {
            long offset = Long.parseLong(connection.call("BACKUP", "FLUSH"));
            if (json.isSet()) {
                console.json(Json.object("offset", offset));
            } else {
                console.line("the WAL is archived up to offset %d", offset);
            }
            return 0;
        }
    }
}
