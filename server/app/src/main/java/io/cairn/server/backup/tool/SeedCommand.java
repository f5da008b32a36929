package io.cairn.server.backup.tool;

import io.cairn.engine.offline.DirectoryInUseException;
import io.cairn.engine.offline.DirectoryRestore;
import io.cairn.server.join.Peers;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.wal.time.Clock;
import java.io.IOException;
import java.nio.file.Files;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The subcommand {@code cairn backup seed}. */
@Command(
        name = "seed",
        description = {
            "Restores the first node of a new shard, and otherwise does nothing.",
            "An orchestrator runs it before every start of every node."
        },
        footer = {
            "",
            "It succeeds without restoring if DIR is a data directory, the node is not the first one of its shard,"
                    + " another node of the shard has data, or any node is in a group or a cluster. A node whose"
                    + " volume was replaced therefore gets its data from its peers. It waits for peers that do not"
                    + " answer.",
            "",
            "See docs/kubernetes.md."
        },
        sortOptions = false)
@Examples({"cairn backup seed s3://backups/db-0 /var/lib/cairn --layout nodes.txt --node db-0:6379"})
final class SeedCommand implements Callable<Integer> {
    private final Console console;
    private final Clock clock;

    @Mixin
    private Restoration restoration = new Restoration();

    @Mixin
    private Peers peers = new Peers();

    SeedCommand(Console console, Clock clock) {
        this.console = console;
        this.clock = clock;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        String objection = objection();
        if (objection == null) {
            restoration.run(console, clock, false);
        } else {
            console.line("not restoring: %s", objection);
        }
        return 0;
    }

    /** Other files than those of a server fail the restore, or the server would start without the backup. */
    private @Nullable String objection() throws IOException, InterruptedException {
        try {
            DirectoryRestore.requireFree(restoration.directory());
        } catch (DirectoryInUseException e) {
            if (Files.exists(restoration.directory().resolve("CURRENT"))) {
                return restoration.directory() + " is a data directory already";
            }
        }
        return peers.objection(console);
    }
}
