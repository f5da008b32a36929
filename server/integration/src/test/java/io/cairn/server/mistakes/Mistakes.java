package io.cairn.server.mistakes;

import io.cairn.server.mistakes.Machine.Archiving;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Function;

/** The mistakes. A command that takes an address gets that of one of the test's running nodes. */
final class Mistakes {
    private static final List<Function<Draw, Step>> ALL = List.of(
            Mistakes::emptyDirectory,
            Mistakes::emptyDirectory,
            Mistakes::staleDirectory,
            Mistakes::copiedDirectory,
            Mistakes::swappedDirectories,
            Mistakes::restore,
            Mistakes::prune,
            Mistakes::wrongPrimary,
            Mistakes::wrongPeer,
            Mistakes::restart);

    private Mistakes() {}

    static Step draw(Draw draw) {
        Step mistake = draw.of(ALL).apply(draw);
        return draw.oneIn(4) ? afterPurge(draw, mistake) : mistake;
    }

    /** A purge deletes the WAL with which a node could have caught up or rolled back, but must delete no copy of a key. */
    private static Step afterPurge(Draw draw, Step mistake) {
        List<Machine> machines = draw.oneIn(2) ? draw.deployment().machines() : List.of(draw.machine());
        boolean waits = !draw.oneIn(3);
        return new Step(
                (waits ? "after" : "during") + " COMPACT PURGE on " + machines + ", " + mistake.description(),
                mistake.destroys(),
                () -> {
                    machines.forEach(machine -> machine.node.ask("COMPACT", "PURGE"));
                    Await.await(
                            "the purges have ended or are held",
                            () -> !waits
                                    || machines.stream()
                                            .noneMatch(machine -> machine.node
                                                    .ask("INFO", "persistence")
                                                    .contains("purge_status:in_progress")));
                    return mistake.action().perform();
                });
    }

    /** Creates the directory on which a node is to start. */
    private interface Source {
        /** Returns the outcome. If it creates no directory, the node keeps its own. */
        String create(Path directory) throws IOException;
    }

    private static Step startOn(Draw draw, Machine machine, String what, Source source) {
        boolean crashes = draw.oneIn(2);
        Machine absent = draw.oneIn(4) ? draw.partnerOf(machine) : machine;
        return new Step(
                machine + (crashes ? " crashes" : " shuts down") + " and starts on " + what
                        + (absent == machine ? "" : ", while " + absent + " is down"),
                (other, place) -> other == machine && !place.isInArchive(),
                () -> {
                    Path directory = machine.newPath();
                    String outcome = source.create(directory);
                    if (absent != machine) {
                        absent.node.stop();
                    }
                    if (Files.exists(directory)) {
                        machine.replaceDirectory(directory, crashes);
                    }
                    return outcome + machine.start() + absent.start();
                });
    }

    private static Step emptyDirectory(Draw draw) {
        Machine machine = draw.machine();
        Topology topology = draw.deployment().topology();
        String file = topology == Topology.GROUP ? "group.conf" : "nodes.conf";
        boolean keepsFile = topology != Topology.PAIR && draw.oneIn(2);
        return startOn(draw, machine, keepsFile ? "only its " + file : "an empty directory", directory -> {
            Files.createDirectory(directory);
            Path kept = machine.node.directory().resolve(file);
            if (keepsFile && Files.exists(kept)) {
                Files.copy(kept, directory.resolve(file));
            }
            return "";
        });
    }

    private static Step staleDirectory(Draw draw) {
        Machine machine = draw.machine();
        int index = draw.random().nextInt(machine.snapshots.size());
        return startOnCopy(
                draw,
                machine,
                "its snapshot " + index,
                machine.snapshots.get(index).directory());
    }

    private static Step copiedDirectory(Draw draw) {
        Machine machine = draw.machine();
        Machine other = draw.otherThan(machine);
        return startOnCopy(draw, machine, "a copy of the directory of " + other, other.node.directory());
    }

    private static Step startOnCopy(Draw draw, Machine machine, String what, Path original) {
        return startOn(draw, machine, what, directory -> {
            Files.move(machine.copyOf(original), directory);
            return "";
        });
    }

    private static Step swappedDirectories(Draw draw) {
        Machine one = draw.machine();
        Machine other = draw.otherThan(one);
        BiPredicate<Machine, Place> removes = (machine, place) ->
                other.equals(draw.neighbour()) && List.of(one, other).contains(machine) && !place.isInArchive();
        return new Step(one + " and " + other + " start on each other's directory", Step.NOTHING, removes, () -> {
            one.node.stop();
            other.node.stop();
            Path aside = Files.move(one.node.directory(), one.newPath());
            Files.move(other.node.directory(), one.node.directory());
            Files.move(aside, other.node.directory());
            return one.start() + other.start();
        });
    }

    /** Restores the wrong archive, or to an earlier point, or merely on a node whose replicas have later writes. */
    private static Step restore(Draw draw) {
        Machine machine = draw.machine();
        Machine wanted = draw.oneIn(3) ? draw.otherThan(machine) : machine;
        Machine owner = wanted.archiving == Archiving.NONE ? draw.neighbour() : wanted;
        List<Object> options = new ArrayList<>();
        if (draw.oneIn(3)) {
            options.add("--as-replica");
        }
        if (draw.oneIn(3)) {
            options.addAll(List.of("--offset", draw.of(owner.snapshots).offset()));
        }
        if (draw.oneIn(3)) {
            options.addAll(List.of("--timeline", 1));
        }
        return startOn(draw, machine, "a restore of the archive of " + owner + " " + options, directory -> {
            Path restored = machine.newPath();
            List<Object> command = new ArrayList<>(List.of("backup", "restore", owner.archive, restored));
            command.addAll(options);
            CommandRun run = CommandRun.of(command.toArray());
            if (run.status() == 0) {
                Files.move(restored, directory);
            }
            return Routines.outcome(run);
        });
    }

    private static Step prune(Draw draw) {
        return new Step(
                "all archives are pruned with --keep 1", (machine, place) -> place == Place.EARLIER_TIMELINE, () -> {
                    StringBuilder outcome = new StringBuilder();
                    for (Machine machine : draw.all()) {
                        if (machine.archiving != Archiving.NONE) {
                            CommandRun run = CommandRun.of("backup", "prune", machine.archive, "--keep", 1);
                            outcome.append(Routines.outcome(run));
                        }
                    }
                    return outcome.toString();
                });
    }

    private static Step wrongPrimary(Draw draw) {
        Machine machine = draw.machine();
        Machine other = draw.otherThan(machine);
        Topology topology = draw.deployment().topology();
        if (topology == Topology.PAIR || (topology == Topology.GROUP && draw.oneIn(2))) {
            return replicaOf(machine, other);
        }
        Node node = machine.node;
        Machine primary = other == draw.neighbour() ? other : draw.primaryOf(other);
        return new Step(
                machine + " gets REPLICATE with the ID of " + primary,
                () -> node.ask(node.busCommand(), "REPLICATE", primary.node.ask(node.busCommand(), "MYID")));
    }

    static Step replicaOf(Machine machine, Machine primary) {
        return new Step(
                machine + " gets REPLICAOF with the address of " + primary,
                () -> primary.node.isRunning()
                        ? machine.node.ask("REPLICAOF", "127.0.0.1", primary.node.port())
                        : "skipped");
    }

    private static Step wrongPeer(Draw draw) {
        Machine machine = draw.machine();
        Machine from = draw.oneIn(2) ? machine : draw.neighbour();
        Machine to = from == machine ? draw.neighbour() : machine;
        if (draw.deployment().topology() == Topology.PAIR) {
            return replicaOf(from, to);
        }
        return new Step(
                from + " gets MEET with the address of " + to,
                () -> to.node.isRunning()
                        ? from.node.ask(from.node.busCommand(), "MEET", "127.0.0.1", to.node.port(), to.node.busPort())
                        : "skipped");
    }

    /** The configuration is not updated after a change of the roles. */
    private static Step restart(Draw draw) {
        List<Machine> machines =
                draw.oneIn(2) ? List.of(draw.machine()) : draw.deployment().machines();
        return new Step(machines + " restart", () -> {
            for (Machine machine : machines) {
                machine.node.stop();
            }
            return String.join("", machines.stream().map(Machine::start).toList());
        });
    }
}
