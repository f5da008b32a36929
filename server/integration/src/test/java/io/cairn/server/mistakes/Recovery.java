package io.cairn.server.mistakes;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.cairn.engine.directory.LostWrites;
import io.cairn.server.crash.Directories;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/**
 * Finds keys by performing the steps of the manual. It works on copies, so the machines do not notice it. The value of
 * every key is its name.
 */
final class Recovery {
    /** A node without a quorum may hold a read. Its keys are then found in its directory. */
    static final int REPLY_MILLIS = 500;

    /** The steps that have failed, for the report. */
    final List<String> failures = new ArrayList<>();

    final List<Machine> machines;
    private final Node opener;
    private final Node receiver;
    private final Path configuration;

    private final Map<Machine, Set<String>> observed = new HashMap<>();

    private final Map<Object, Set<String>> results = new HashMap<>();
    private final Set<Point> restoredPoints = new LinkedHashSet<>();

    Recovery(Testbed testbed, Topology topology, List<Machine> machines) throws IOException {
        this.machines = machines;
        opener = testbed.add(Program.IN_PROCESS, "--cluster-enabled", topology.clusterEnabled(), "--save", "");
        receiver = testbed.add(Program.IN_PROCESS, "--engine", "memory", "--wal", "no", "--save", "");
        configuration = Files.writeString(
                testbed.directory().resolve("export.conf"), "cluster-enabled " + topology.clusterEnabled());
    }

    /** Notes which keys each node has. */
    void observe() {
        for (Machine machine : machines) {
            observed.computeIfAbsent(machine, any -> new HashSet<>())
                    .addAll(list(machine.node).orElse(Set.of()));
        }
    }

    /**
     * Returns those of the keys that can be recovered from one of the given places. To save time, it skips the archive
     * of a node on which none of them has been {@linkplain #observe observed}.
     */
    Set<String> find(Set<String> keys, BiPredicate<Machine, Place> places) throws IOException {
        return find(keys, places, false);
    }

    /** Returns those of the keys that cannot be recovered from any place. */
    Set<String> lost(Set<String> keys) throws IOException {
        Set<String> lost = new TreeSet<>(keys);
        lost.removeAll(find(lost, (machine, place) -> true, false));
        lost.removeAll(find(lost, (machine, place) -> place.isInArchive(), true));
        return lost;
    }

    /**
     * Returns those of the keys that a restore to an earlier end of a timeline recovers. A node logs the deletion of the
     * keys of a slot that it has lost, so a restore to the end has them only until that is archived.
     */
    Set<String> findEarlier(Set<String> keys) throws IOException {
        Set<String> found = new TreeSet<>();
        for (Point point : restoredPoints) {
            if (!found.containsAll(keys)) {
                Path restored = point.machine.newPath();
                Object[] command = {
                    "backup",
                    "restore",
                    point.machine.archive,
                    restored,
                    "--timeline",
                    point.timeline,
                    "--offset",
                    point.offset
                };
                found.addAll(succeeds(command) ? open(restored) : Set.of());
            }
        }
        found.retainAll(keys);
        return found;
    }

    private record Point(Machine machine, int timeline, long offset) {}

    private Set<String> find(Set<String> keys, BiPredicate<Machine, Place> places, boolean isThorough)
            throws IOException {
        Set<String> rest = new HashSet<>(keys);
        for (Place place : Place.values()) {
            for (Machine machine : machines) {
                boolean isUnlikely =
                        place.isInArchive() && Collections.disjoint(observed.getOrDefault(machine, Set.of()), rest);
                if (!rest.isEmpty() && places.test(machine, place) && (isThorough || !isUnlikely)) {
                    rest.removeAll(read(machine, place, rest));
                }
            }
        }
        Set<String> found = new TreeSet<>(keys);
        found.removeAll(rest);
        return found;
    }

    private Set<String> read(Machine machine, Place place, Set<String> wanted) throws IOException {
        try {
            return switch (place) {
                case SERVED -> get(machine.node, List.copyOf(wanted));
                case CUT_OFF -> replayCutOff(machine);
                case REPLACED ->
                    openReplaced(machine).stream().flatMap(Set::stream).collect(Collectors.toSet());
                case DIRECTORY -> export(machine, wanted);
                case LAST_TIMELINE, EARLIER_TIMELINE -> restore(machine, place);
            };
        } catch (NoSuchFileException e) {
            failures.add(machine + " has deleted " + e.getFile() + " during its recovery");
            return Set.of();
        }
    }

    private Set<String> get(Node node, List<String> keys) throws IOException {
        Set<String> found = new HashSet<>();
        if (!node.isRunning()) {
            return found;
        }
        try (RespClient client = new RespClient(node.port(), REPLY_MILLIS)) {
            client.call("READONLY");
            for (String key : keys) {
                client.send("GET", key);
            }
            client.flush();
            for (String key : keys) {
                if (Endpoint.format(client.receive()).equals(key)) {
                    found.add(key);
                }
            }
        } catch (IOException e) {
            failures.add("GET on " + node + ": " + e); // A change of the role closes connections too.
        }
        return found;
    }

    private Set<String> replayCutOff(Machine machine) throws IOException {
        Set<String> found = new HashSet<>();
        for (Path file : machine.list("cut-off")) {
            if (file.toString().endsWith(".resp") && !LostWrites.isTorn(file)) {
                found.addAll(pipe(file));
            }
        }
        return found;
    }

    /** Sends a file to an empty server as {@code redis-cli --pipe} does, and returns the server's keys. */
    private Set<String> pipe(Path file) throws IOException {
        receiver.revive();
        receiver.text("FLUSHALL");
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), receiver.port());
                RespClient client = new RespClient(socket, Await.PATIENCE_MILLIS)) {
            Files.copy(file, socket.getOutputStream());
            Object reply = client.call("ECHO", "end");
            while (!Endpoint.format(reply).equals("end")) {
                reply = client.receive();
            }
        }
        return get(receiver, keys(receiver));
    }

    /** Returns the keys of each directory in {@code replaced/}. */
    List<Set<String>> openReplaced(Machine machine) throws IOException {
        List<Set<String>> found = new ArrayList<>();
        for (Path directory : machine.list("replaced")) {
            if (Files.isDirectory(directory)) {
                Path copy = machine.copyOf(directory);
                found.add(once(Directories.fingerprint(copy), () -> succeeds("check", copy) ? open(copy) : Set.of()));
                Directories.delete(copy);
            }
        }
        return found;
    }

    /** Starts a server on a directory. A cluster node without slots lists its keys, but returns no values. */
    private Set<String> open(Path directory) throws IOException {
        try (Node node = opener.directory(directory).start()) {
            return Set.copyOf(keys(node));
        }
    }

    /** Returns the keys of a node, unless it is down, refuses or does not reply. */
    private static Optional<Set<String>> list(Node node) {
        String reply = node.ask("KEYS", "*");
        return reply.startsWith("[") ? Optional.of(Set.copyOf(List.of(reply.split("\\[|, |]")))) : Optional.empty();
    }

    private static List<String> keys(Node node) throws IOException {
        try (RespClient client = node.connect()) {
            return client.list("KEYS", "*").stream().map(Endpoint::format).toList();
        }
    }

    private Set<String> export(Machine machine, Set<String> wanted) throws IOException {
        Optional<Set<String>> listed = list(machine.node);
        if (listed.isEmpty()) {
            return export(machine);
        } else if (Collections.disjoint(listed.get(), wanted)) {
            return Set.of();
        }
        return once(List.of(machine, listed), () -> export(machine));
    }

    private Set<String> export(Machine machine) throws IOException {
        Path copy = machine.copyOf(machine.node.directory());
        Path file = copy.resolveSibling("commands.resp");
        boolean isExported = succeeds("backup", "export", copy, "--commands", file, "--config", configuration);
        Directories.delete(copy);
        return isExported ? pipe(file) : Set.of();
    }

    private interface Procedure {
        Set<String> perform() throws IOException;
    }

    /** Repeats a procedure only if its source has changed, or if a tool has failed, which a race may explain. */
    private Set<String> once(Object source, Procedure procedure) throws IOException {
        Set<String> keys = results.get(source);
        if (keys == null) {
            int before = failures.size();
            keys = procedure.perform();
            if (failures.size() == before) {
                results.put(source, keys);
            }
        }
        return keys;
    }

    private Set<String> restore(Machine machine, Place place) throws IOException {
        Set<String> found = new HashSet<>();
        Set<String> later = new HashSet<>();
        for (Timeline timeline : timelines(machine)) {
            restoredPoints.add(new Point(machine, timeline.number(), timeline.endOffset()));
            Set<String> keys = once(timeline.content(), () -> {
                Path restored = machine.newPath();
                return succeeds("backup", "restore", machine.archive, restored, "--timeline", timeline.number())
                        ? open(restored)
                        : Set.of();
            });
            if (Collections.disjoint(keys, later) == (place == Place.LAST_TIMELINE)) {
                found.addAll(keys);
            }
            later.addAll(keys);
        }
        return found;
    }

    /** @param content the range of the timeline and its base backups, which change with what can be restored */
    private record Timeline(int number, long endOffset, List<Object> content) {}

    /** Returns the timelines that have a base backup, the latest one first. */
    private static List<Timeline> timelines(Machine machine) {
        List<Timeline> timelines = new ArrayList<>();
        CommandRun run = CommandRun.of("backup", "list", machine.archive, "--json");
        if (run.out().isEmpty()) {
            return timelines;
        }
        JsonObject listing = run.json();
        for (JsonElement element : listing.getAsJsonArray("timelines")) {
            JsonObject timeline = element.getAsJsonObject();
            if (timeline.get("restorable").getAsBoolean()) {
                int number = timeline.remove("number").getAsInt();
                timeline.remove("to_time");
                long end = timeline.get("to_offset").getAsLong();
                timelines.add(0, new Timeline(number, end, List.of(machine, timeline, listing.get("base_backups"))));
            }
        }
        return timelines;
    }

    private boolean succeeds(Object... command) {
        CommandRun run = CommandRun.of(command);
        if (run.status() != 0) {
            failures.add(List.of(command) + ": " + run.messages().strip());
        }
        return run.status() == 0;
    }
}
