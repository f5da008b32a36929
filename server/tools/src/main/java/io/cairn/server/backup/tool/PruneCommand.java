package io.cairn.server.backup.tool;

import io.cairn.server.backup.archive.Pruning;
import io.cairn.server.backup.storage.ArchiveFile;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.Json;
import io.cairn.server.tool.JsonOption;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The subcommand {@code cairn backup prune}. */
@Command(name = "prune", description = "Deletes the oldest base backups, and the WAL that only they need.")
@Examples({"cairn backup prune /backup/cairn --keep 7"})
final class PruneCommand implements Callable<Integer> {
    private final Console console;

    @Mixin
    private ArchiveParameter archive = new ArchiveParameter();

    @Option(
            names = "--keep",
            paramLabel = "NUMBER",
            required = true,
            description = "The number of base backups to keep, at least 1")
    private int keep;

    @Mixin
    private JsonOption json = new JsonOption();

    PruneCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        if (keep < 1) {
            throw new IllegalArgumentException("--keep must be 1 or more: to delete all backups, delete the archive");
        }
        Pruning pruned = Pruning.run(archive.open(), keep, Long.MAX_VALUE);
        if (json.isSet()) {
            console.json(Json.object("base_backups", pruned.bases(), "bytes", pruned.bytes()));
        } else {
            console.line("%d bases deleted, %s", pruned.bases(), Console.size(pruned.bytes()));
        }
        for (ArchiveFile file : pruned.pending()) {
            console.say(
                    "data files were kept because a server is sending a base backup; if that server no longer runs, delete "
                            + file);
        }
        return 0;
    }
}
