package io.cairn.server.backup.tool;

import io.cairn.server.backup.Archive;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.ServerAddress;
import io.cairn.server.tool.ServerSession;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The subcommand {@code cairn-backup take}. */
@Command(
        name = "take",
        description = "Takes a base backup of a running server and prints its name.",
        sortOptions = false)
final class TakeCommand implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ServerAddress server = new ServerAddress();

    @Parameters(
            paramLabel = "ARCHIVE",
            arity = "0..1",
            description =
                    "An empty directory or one with earlier backups; the server's user must be able to write to it. Default: the server's archive")
    private @Nullable Path archiveDir;

    TakeCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        Path there = archiveDir;
        try (ServerSession connection = server.connect()) {
            if (there == null) {
                console.line(connection.call("BACKUP"));
            } else {
                Archive archive = Archive.make(there.toAbsolutePath().normalize());
                console.line(connection.call("BACKUP", "TO", archive.root().toString()));
            }
            return 0;
        }
    }
}
