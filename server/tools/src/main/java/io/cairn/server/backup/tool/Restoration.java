package io.cairn.server.backup.tool;

import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.offline.DirectoryRestore;
import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Clock;
import io.cairn.server.backup.BackupService;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.Catalog;
import io.cairn.server.backup.archive.Manifest;
import io.cairn.server.backup.archive.Moments;
import io.cairn.server.backup.restore.Expiring;
import io.cairn.server.backup.restore.LoggedUnits;
import io.cairn.server.backup.restore.Restorer;
import io.cairn.server.backup.restore.Target;
import io.cairn.server.config.EngineSettings;
import io.cairn.server.execution.Worker;
import io.cairn.server.tool.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Locale;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The parameters and options of a restore, and its execution.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class Restoration {
    @Mixin
    private ArchiveParameter archive = new ArchiveParameter();

    @Parameters(
            index = "1",
            paramLabel = "DIR",
            description = "The data directory to create; it must be empty or not exist")
    private Path directory = Path.of("");

    @Mixin
    private TargetOptions target = new TargetOptions();

    @Option(
            names = "--expired",
            paramLabel = "POLICY",
            defaultValue = "AS_IT_WAS",
            description =
                    "How to treat keys that have expired since the target: as_it_was (the server deletes them), shifted (all TTLs resume"
                            + " from now) or kept (they become persistent)")
    private Expiring expiring = Expiring.AS_IT_WAS;

    @Option(
            names = "--as-replica",
            description =
                    "Keep the replication ID and offset, so that a server on DIR continues from the primary with a partial resync")
    private boolean isReplica;

    @Option(
            names = "--no-settings",
            description =
                    "Omit the users and directives that a group has shared, so that the server uses only its own files")
    private boolean omitsSettings;

    @Option(
            names = "--allow-diverged",
            description =
                    "Restore even if the archive is from a replica whose data differs, or may differ, from its primary's")
    private boolean allowsDivergence;

    @Mixin
    private DataOptions data = new DataOptions();

    Path directory() {
        return directory;
    }

    boolean isReplica() {
        return isReplica;
    }

    String location() {
        return archive.location();
    }

    /** Refuses options that contradict each other. */
    void check() {
        if (isReplica && allowsDivergence) {
            throw new IllegalArgumentException(
                    "--as-replica cannot be combined with --allow-diverged: a replica must have the data of its primary");
        }
        if (isReplica && expiring != Expiring.AS_IT_WAS) {
            throw new IllegalArgumentException("--as-replica cannot be combined with --expired "
                    + expiring.name().toLowerCase(Locale.ROOT)
                    + ", which changes the data: a replica must have the TTLs of its primary");
        }
    }

    /** Returns whether the archive has a later timeline than that of the recovery target. */
    boolean hasLaterTimeline(Console console, Clock clock) throws IOException {
        Archive opened = open(location());
        int timeline = LoggedUnits.around(opened, target.target(console, clock), 0, clock)
                .timeline();
        return timeline != 0 && timeline < Catalog.read(opened).timelines().size();
    }

    private Archive open(String location) throws IOException {
        return archive.keys().open(location, BackupService.keyFile(data.of(directory)));
    }

    void discardUnfinished() throws IOException {
        DirectoryRestore.discardUnfinished(new EngineSettings(data.of(directory)).options());
    }

    /** Restores from the archive at a location, and prints the result. */
    void run(String location, Console console, Clock clock, StepObserver steps, boolean printsJson) throws IOException {
        Target wanted = target.target(console, clock);
        Restorer.Result result;
        try (ProgressDisplay progress = new ProgressDisplay(console)) {
            Restorer restorer = new Restorer(open(location), clock, progress, steps)
                    .withSettings(!omitsSettings)
                    .withDivergence(allowsDivergence)
                    .withRenamedCommands(data.of(directory).renamedCommands());
            result = Threads.call(
                    "restore",
                    Worker.STACK_BYTES,
                    () -> isReplica
                            ? restorer.restoreAsReplica(wanted, this::options)
                            : restorer.restore(wanted, this::options, expiring));
        }
        if (printsJson) {
            console.json(new Report(
                    result.keys(), Instant.ofEpochMilli(result.momentMillis()), result.offset(), result.expired()));
        } else {
            console.line(
                    "%,d keys of %s in %s, offset %d",
                    result.keys(), Moments.text(result.momentMillis()), directory, result.offset());
        }
        if (isReplica) {
            console.say("start the server with replicaof; in a cluster, add it with cairn join or CLUSTER REPLICATE");
        }
        if (result.expired() > 0) {
            console.say(
                    String.format(Locale.ROOT, "%,d of the keys and fields have expired since then: ", result.expired())
                            + switch (expiring) {
                                case AS_IT_WAS ->
                                    "a server deletes them when it starts; --expired shifted or --expired kept keeps them";
                                case SHIFTED -> "all TTLs resume from now";
                                case KEPT -> "they are now persistent";
                            });
        }
    }

    private record Report(long keys, Instant time, long offset, long expired) {}

    private EngineOptions options(Manifest base) {
        return new EngineSettings(data.of(
                        directory,
                        "--databases",
                        Integer.toString(base.databases()),
                        "--cluster-enabled",
                        base.slots() ? "yes" : "no"))
                .options();
    }
}
