package io.cairn.server.mistakes;

import io.cairn.server.crash.Directories;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A node with its archive, and with snapshots of its volume. */
final class Machine {
    /** How a node archives. */
    enum Archiving {
        NONE,
        DIRECTORY,
        COMMAND
    }

    /** A copy of the data directory, and the replication offset at that time. */
    record Snapshot(Path directory, String offset) {}

    private static final Pattern FIELDS = Pattern.compile(
            "(role|master_port|master_link_status|master_replid|connected_slaves|problem[0-9]+|db0):.*");
    private static final Pattern DETAILS = Pattern.compile("severity=\\w+,code=|,expires.*|(?<=master_replid:.{6}).*");

    final Node node;
    final Archiving archiving;
    final Path archive;
    final List<Snapshot> snapshots = new ArrayList<>();
    private final String name;
    private final Path files;

    Machine(String name, Node node, Archiving archiving) throws IOException {
        this.name = name;
        this.node = node;
        this.archiving = archiving;
        files = Files.createDirectory(node.directory().resolveSibling(name));
        archive = Files.createDirectory(files.resolve("archive"));
        if (archiving == Archiving.DIRECTORY) {
            node.with("--archive-dir", archive.toString());
        } else if (archiving == Archiving.COMMAND) {
            node.with(
                    "--archive-command",
                    "to=" + archive + "/%f part=" + files
                            + "/part-$$; mkdir -p $(dirname $to) && cp %p $part && mv $part $to");
        }
    }

    /** Starts the node if it is down. A server may refuse to start, and its directory must then keep the data. */
    String start() {
        try {
            node.revive();
            return "";
        } catch (IOException e) {
            return name + " does not start: " + e.getMessage() + ". ";
        }
    }

    /**
     * Stops the node and replaces its data directory.
     *
     * @param crashes whether the archive misses the WAL that a shutdown would still send
     */
    void replaceDirectory(Path replacement, boolean crashes) throws IOException {
        Path before = crashes ? copyOf(archive) : archive;
        node.stop();
        if (crashes) {
            Directories.delete(archive);
            Files.move(before, archive);
        }
        Directories.delete(node.directory());
        Files.move(replacement, node.directory());
    }

    /** Waits for the first base backup and for the WAL. */
    void awaitArchived() throws IOException {
        Await.await(
                "the first base backup of " + name,
                () -> archiving == Archiving.NONE || node.call("BACKUP", "FLUSH") instanceof Long);
    }

    void takeSnapshot() throws IOException {
        String offset = Await.field(node.ask("INFO", "replication"), "master_repl_offset");
        snapshots.add(new Snapshot(copyOf(node.directory()), offset));
    }

    /** Returns an unused path on this machine. */
    Path newPath() throws IOException {
        return Files.createTempDirectory(files, "work").resolve("data");
    }

    Path copyOf(Path directory) throws IOException {
        Path copy = newPath();
        LiveDirectory.copy(directory, copy);
        return copy;
    }

    /** Lists a subdirectory of the data directory. */
    List<Path> list(String subdirectory) throws IOException {
        Path directory = node.directory().resolve(subdirectory);
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        }
    }

    boolean isStatusOk() {
        return node.isRunning() && cairn("status").status() == 0;
    }

    /** Runs a tool against the node. */
    CommandRun cairn(String... words) {
        return CommandRun.of(Stream.concat(Stream.of(words), Stream.of("-h", "127.0.0.1", "-p", "" + node.port()))
                .toArray());
    }

    boolean hasProblem() {
        return node.ask("INFO", "health").contains("problem0");
    }

    /** Returns the role, the history and the size of the node, which stop changing once it has reacted to a step. */
    String state() {
        return summary("INFO", "replication", "keyspace");
    }

    String describe() {
        return name + " port=" + node.port() + " archive=" + archiving.name().toLowerCase(Locale.ROOT) + " "
                + summary("INFO", "replication", "keyspace", "health");
    }

    private String summary(Object... command) {
        List<String> fields = node.ask(command)
                .lines()
                .filter(FIELDS.asMatchPredicate())
                .map(line -> DETAILS.matcher(line).replaceAll(""))
                .toList();
        return node.isRunning() ? String.join(" ", fields) : "down";
    }

    @Override
    public String toString() {
        return name;
    }
}
