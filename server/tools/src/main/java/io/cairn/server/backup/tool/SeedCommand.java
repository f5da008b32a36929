package io.cairn.server.backup.tool;

import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.offline.DirectoryInUseException;
import io.cairn.engine.offline.DirectoryRestore;
import io.cairn.engine.rows.StorageException;
import io.cairn.platform.time.Clock;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.storage.Locations;
import io.cairn.server.backup.storage.Storage;
import io.cairn.server.join.Peers;
import io.cairn.server.tool.Console;
import io.cairn.server.tool.Examples;
import io.cairn.server.tool.ToolException;
import java.io.IOException;
import java.nio.file.Files;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The subcommand {@code cairn backup seed}. */
@Command(
        name = "seed",
        description = {
            "Restores the first node of a new shard, or a new replica, and otherwise does nothing.",
            "An orchestrator runs it before every start of every node."
        },
        footer = {
            "",
            "It succeeds without restoring if DIR is a data directory, the node is not the first one of its shard,"
                    + " another node of the shard has data, or any node is in a group or a cluster. A node whose"
                    + " volume was replaced therefore gets its data from its peers. It waits for peers that do not"
                    + " answer.",
            "",
            "With --as-replica, it restores a node whose shard has a running primary. In ARCHIVE, {primary} stands for the"
                    + " first label of that primary's host name. It waits for nobody. If the restore fails, it"
                    + " empties DIR again and succeeds, so that the node starts with a full resync.",
            "",
            "A node without peers needs --own-archive, without which it would restore the same backup again whenever its"
                    + " volume is replaced.",
            "",
            "See docs/operate/kubernetes.md."
        },
        sortOptions = false)
@Examples({"cairn backup seed s3://backups/db-0 /var/lib/cairn --layout nodes.txt --node db-0:6379"})
final class SeedCommand implements Callable<Integer> {
    private final Console console;
    private final Clock clock;
    private final StepObserver steps;

    @Mixin
    private Restoration restoration = new Restoration();

    @Mixin
    private Peers peers = new Peers();

    @Option(
            names = "--own-archive",
            paramLabel = "LOCATION",
            description =
                    "The archive-dir of the node. Fail instead of restoring if it shows that the node has had later data")
    private @Nullable String ownArchive;

    SeedCommand(Console console, Clock clock, StepObserver steps) {
        this.console = console;
        this.clock = clock;
        this.steps = steps;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        restoration.check();
        String objection;
        if (hasData()) {
            objection = restoration.directory() + " is a data directory already";
        } else if (restoration.isReplica()) {
            objection = seedReplica();
        } else {
            objection = peers.objection(console);
            if (objection == null) {
                requireNoLaterData();
                restoration.run(restoration.location(), console, clock, steps, false);
            }
        }
        if (objection != null) {
            console.line("not restoring: %s", objection);
        }
        return 0;
    }

    /** A restored server starts an archive of its own, or a new timeline if it claims the one from which it was restored. */
    private void requireNoLaterData() throws IOException {
        if (ownArchive == null) {
            return;
        }
        Storage own = Locations.ofTool(ownArchive);
        boolean hasLaterData = own.isSameAs(Locations.ofTool(restoration.location()))
                ? restoration.hasLaterTimeline(console, clock)
                : Archive.exists(own);
        if (hasLaterData) {
            throw new ToolException(
                    "the backup is outdated, because this node has since archived its data in " + ownArchive,
                    "restore the end of that archive instead, or give the node a new archive to discard that data");
        }
    }

    /** Other files than those of a server fail the restore, or the server would start without the backup. */
    private boolean hasData() throws IOException {
        try {
            DirectoryRestore.requireFree(restoration.directory());
            return false;
        } catch (DirectoryInUseException e) {
            return Files.exists(restoration.directory().resolve("CURRENT"));
        }
    }

    /** Returns why it has not restored, or null. The primary has all data, so a failure must not keep the node down. */
    private @Nullable String seedReplica() throws IOException {
        String objection = "the shard has no running primary";
        try {
            String host = peers.primaryHost();
            if (host != null) {
                restoration.run(
                        restoration.location().replace("{primary}", host.split("[.]", 2)[0]),
                        console,
                        clock,
                        steps,
                        false);
                return null;
            }
        } catch (IOException | StorageException e) {
            objection = e.getMessage() + "; the node will start with a full resync";
        }
        restoration.discardUnfinished();
        return objection;
    }
}
