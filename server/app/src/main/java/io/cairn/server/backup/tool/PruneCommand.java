package io.cairn.server.backup.tool;

import io.cairn.server.backup.Archive;
import io.cairn.server.backup.Pruning;
import io.cairn.server.tool.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommand {@code cairn-backup prune}. */
@Command(name = "prune", description = "Deletes the oldest base backups, and the WAL that only they need.")
final class PruneCommand implements Callable<Integer> {
    private final Console console;

    @Parameters(paramLabel = "ARCHIVE", description = "The archive directory")
    private Path archiveDir = Path.of("");

    @Option(
            names = "--keep",
            paramLabel = "NUMBER",
            required = true,
            description = "The number of base backups to keep, at least 1")
    private int keep;

    PruneCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        if (keep < 1) {
            throw new IllegalArgumentException("--keep must be 1 or more: to delete all backups, delete the directory");
        }
        Pruning pruned = Pruning.run(Archive.open(archiveDir.toAbsolutePath().normalize()), keep, Long.MAX_VALUE);
        console.line("%d bases deleted, %s", pruned.bases(), Console.size(pruned.bytes()));
        for (Path file : pruned.pending()) {
            console.say(
                    "data files were kept because archive-command is sending a base backup; if that server no longer runs, delete "
                            + file);
        }
        return 0;
    }
}
