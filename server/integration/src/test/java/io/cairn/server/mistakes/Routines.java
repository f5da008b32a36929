package io.cairn.server.mistakes;

import io.cairn.server.crash.Directories;
import io.cairn.server.mistakes.Machine.Archiving;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;

/**
 * The ordinary work between two mistakes, and the remedies that the manual gives. The operator applies a remedy without
 * checking which node has the right data, so it can be the next mistake. Remedies also clear old problems, behind which
 * a missing one would go unnoticed.
 */
final class Routines {
    private static final int JOIN_SECONDS = 2;
    private static final List<Function<Draw, Step>> ORDINARY =
            List.of(Routines::flush, Routines::takeBackups, Routines::takeSnapshots, Routines::failOver);

    private Routines() {}

    static Step draw(Draw draw) {
        return draw.of(ORDINARY).apply(draw);
    }

    /** Stands for the minute after which the servers archive their WAL. */
    private static Step flush(Draw draw) {
        return onArchives(draw, "the WAL is archived", "BACKUP", "FLUSH");
    }

    private static Step takeBackups(Draw draw) {
        return onArchives(draw, "base backups are taken", "BACKUP");
    }

    private static Step onArchives(Draw draw, String description, Object... command) {
        return new Step(description, () -> {
            StringBuilder errors = new StringBuilder();
            for (Machine machine : draw.all()) {
                if (machine.archiving != Archiving.NONE) {
                    errors.append(error(machine, command));
                }
            }
            return errors.toString();
        });
    }

    static Step takeSnapshots(Draw draw) {
        return new Step("snapshots of all volumes are taken", () -> {
            for (Machine machine : draw.all()) {
                machine.takeSnapshot();
            }
            return "";
        });
    }

    private static Step failOver(Draw draw) {
        Machine primary = draw.primaryOf(draw.machine());
        Machine replica = draw.partnerOf(primary);
        if (draw.deployment().topology() != Topology.PAIR) {
            return new Step(replica + " gets FAILOVER", () -> replica.node.ask(replica.node.busCommand(), "FAILOVER"));
        }
        return draw.oneIn(3)
                ? new Step(replica + " gets REPLICAOF NO ONE", () -> replica.node.ask("REPLICAOF", "NO", "ONE"))
                : new Step(primary + " gets FAILOVER", () -> primary.node.ask("FAILOVER", "TIMEOUT", 1000));
    }

    /** Brings the nodes together again. */
    static Step rejoin(Draw draw) {
        if (draw.deployment().topology() != Topology.PAIR) {
            return new Step(
                    "the command that created the deployment is repeated",
                    () -> outcome(draw.deployment().join(JOIN_SECONDS)));
        }
        Machine primary = draw.primaryOf(draw.machine());
        Step follow = Mistakes.replicaOf(draw.partnerOf(primary), primary);
        return new Step(
                primary + " gets REPLICAOF NO ONE, and " + follow.description(),
                () -> error(primary, "REPLICAOF", "NO", "ONE") + follow.action().perform());
    }

    static Step claim(Draw draw) {
        return new Step("the nodes that are refused claim their archives", () -> {
            StringBuilder errors = new StringBuilder();
            for (Machine machine : draw.all()) {
                if (machine.node.ask("INFO").contains("archive_refused:1")) {
                    errors.append(error(machine, "BACKUP", "CLAIM"));
                }
            }
            return errors.toString();
        });
    }

    static Step deleteCopies(Draw draw) {
        return new Step(
                "the contents of cut-off/ and replaced/ are deleted",
                (machine, place) -> place == Place.CUT_OFF || place == Place.REPLACED,
                () -> {
                    for (Machine machine : draw.all()) {
                        delete(machine.list("cut-off"));
                        delete(machine.list("replaced"));
                    }
                    return "";
                });
    }

    private static void delete(List<Path> paths) throws IOException {
        for (Path path : paths) {
            Directories.delete(path);
        }
    }

    private static String error(Machine machine, Object... command) {
        String reply = machine.node.ask(command);
        return reply.startsWith("Failure") || reply.contains("Exception") ? machine + ": " + reply + ". " : "";
    }

    /** Returns the last message of a tool that has failed, and otherwise an empty string. */
    static String outcome(CommandRun run) {
        return run.status() == 0 ? "" : run.messages().lines().reduce("", (earlier, later) -> later) + ". ";
    }
}
