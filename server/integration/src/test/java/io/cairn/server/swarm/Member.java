package io.cairn.server.swarm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Generation;
import io.cairn.engine.keyspace.Mechanism;
import io.cairn.platform.files.LocalFiles;
import io.cairn.server.cli.Cairn;
import io.cairn.testing.Processes;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.JavaCommand;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node of the swarm with its archive. Each of its starts has a new {@link NodeDraw}. */
final class Member {
    private static final @Nullable String JAR = System.getProperty("cairn.swarm.jar");

    final Node node;
    final Controls controls;

    private final Path home;
    private final Path controlsFile;
    private final Path trace;
    private final Random random;
    private final boolean needsMaxDisk;
    private final Consumer<String> history;
    private final PointAnswers answers;
    private Path archive;
    private boolean comparesPointReader;

    /**
     * @param trace the file to which its replays append their mechanisms
     * @param needsMaxDisk whether each start on disk sets {@code maxdisk}, rather than only some
     * @param history receives a description of each start
     */
    Member(
            Testbed testbed,
            Path trace,
            Random random,
            boolean needsMaxDisk,
            Consumer<String> history,
            PointAnswers answers)
            throws IOException {
        this.node =
                testbed.add(Program.CAIRN, "--save", "", "--shutdown-timeout", "0", "--archive-shutdown-timeout", "0");
        this.home = testbed.directory();
        this.controlsFile = Files.createTempFile(home, "controls", "");
        this.controls = new Controls(controlsFile);
        this.archive = Files.createTempDirectory(home, "archive");
        this.trace = trace;
        this.random = random;
        this.needsMaxDisk = needsMaxDisk;
        this.history = history;
        this.answers = answers;
    }

    /** Starts the node as a replica, or as a primary if it is given none. */
    void start(@Nullable Member primary) throws IOException {
        boolean isInMemory = random.nextInt(9) == 0;
        if (!isInMemory && hasOnlyImage()) {
            if (primary == null) {
                isInMemory = true;
            } else {
                history.accept("emptying " + node + " to change its engine");
                wipe();
            }
        }
        NodeDraw draw = NodeDraw.of(random, isInMemory, needsMaxDisk);
        history.accept("starting " + node + " with " + String.join(" ", draw.options()) + " "
                + String.join(" ", draw.directives()));
        comparesPointReader = draw.comparesPointReader();
        List<String> options = options(draw);
        options.add("-D" + SwarmServer.CONTROLS_PROPERTY + "=" + controlsFile);
        Program program = Program.main(SwarmServer.class);
        if (JAR != null) {
            List<String> command = List.of(
                    "-Djava.library.path=" + System.getProperty("java.library.path"),
                    "-cp",
                    classPathWith(JAR),
                    SwarmServer.class.getName());
            program = new Program(program.kind(), command, program.defaults());
        }
        List<String> directives = new ArrayList<>(draw.directives());
        directives.addAll(List.of("--archive-dir", archive.toString()));
        if (primary != null) {
            directives.addAll(List.of("--replicaof", "127.0.0.1", "" + primary.node.port()));
        }
        node.program(program.withOptions(options.toArray(String[]::new))).start(directives.toArray(String[]::new));
    }

    /** The in-memory engine opens the data of the default engine. The way back needs a store that still matches the WAL. */
    private boolean hasOnlyImage() throws IOException {
        if (Files.notExists(node.directory().resolve("CURRENT"))) {
            return false;
        }
        try (DataDirectory data = Objects.requireNonNull(DataDirectory.openReadOnly(node.directory()))) {
            String generation = Objects.requireNonNull(data.current()).generation();
            if (Files.notExists(data.image(generation)) || Files.notExists(data.store(generation))) {
                return Files.exists(data.image(generation));
            }
            try {
                Generation.examine(data, EngineOptions.defaults(node.directory()), generation);
                return false;
            } catch (IOException e) {
                assertTrue(e.toString().contains("start with engine memory"), e::toString);
                return true;
            }
        }
    }

    private List<String> options(NodeDraw draw) {
        List<String> options = new ArrayList<>(draw.options());
        options.add("-D" + Mechanism.TRACE_PROPERTY + "=" + trace);
        options.add("-XX:+ExitOnOutOfMemoryError");
        return options;
    }

    private static String classPathWith(String jar) {
        return jar
                + File.pathSeparator
                + SwarmServer.class
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .getPath();
    }

    /** Kills the node. Sometimes it also loses its journal, as in a reboot, so that recovery has more to replay. */
    void crash() throws IOException {
        assertEquals("0", infoOr("wal_replay_fallbacks", "0"), "the fallbacks of " + node);
        history.accept("overwrites of " + node + " without a read: " + infoOr("rows_head_table_hits", "0"));
        checkPointReader();
        node.kill();
        if (random.nextInt(3) > 0) {
            history.accept("deleting the journal of " + node);
            try (Stream<Path> files = Files.find(
                    node.directory(), 3, (file, attributes) -> file.toString().matches(".*/store/buffer-\\d+"))) {
                for (Path file : files.toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    void checkPointReader() throws IOException {
        answers.check(node, comparesPointReader);
    }

    /** Makes later reads of the node's keys go to the disk, unless they are cached. */
    void flush() throws IOException {
        node.reply("BGREWRITEAOF"); // It is an error if one is in progress.
        node.awaitReply("aof_rewrite_in_progress:0", "INFO", "persistence");
    }

    /** Waits for a purge, unless a restart has ended it. Discarded writes can hold it, in which case it is cancelled. */
    void awaitPurge() throws IOException {
        // A held purge continues when its obstacle has gone, so a second INFO could show it in progress again.
        String[] info = {""};
        Await.await("the end of a purge", () -> {
            info[0] = node.text("INFO", "persistence");
            return !List.of("", "in_progress").contains(Await.field(info[0], "purge_status"));
        });
        String status = Await.field(info[0], "purge_status");
        history.accept("the purge of " + node + " is " + status + " " + Await.field(info[0], "purge_waiting_for"));
        assertTrue(List.of("ok", "held", "none").contains(status), status);
        node.reply("COMPACT", "CANCEL"); // It is an error if the purge has ended.
    }

    /** Deletes the data and the archive of a node that is down. */
    void wipe() throws IOException {
        LocalFiles.deleteRecursively(node.directory());
        LocalFiles.deleteRecursively(archive);
        archive = Files.createTempDirectory(home, "archive");
    }

    /** Replaces the data of a node that is down by a restore of the primary's archive. */
    void restoreFrom(Member primary) throws IOException {
        wipe();
        Await.await(
                "a base backup",
                () -> primary.infoOr("backup_in_progress", "").equals("0")
                        && !primary.infoOr("backup_last_time", "").equals("0"));
        CommandRun.of("backup", "flush", "-h", "127.0.0.1", "-p", primary.node.port())
                .exited(0);
        NodeDraw draw = NodeDraw.of(random, false, needsMaxDisk);
        history.accept("restoring with " + String.join(" ", draw.options()));
        List<String> arguments = List.of(
                "backup",
                "restore",
                primary.archive.toString(),
                node.directory().toString(),
                "--as-replica");
        List<String> command = JavaCommand.of(options(draw), Cairn.class.getName(), arguments);
        if (JAR != null) {
            command.set(command.indexOf("-cp") + 1, JAR);
        }
        Path output = home.resolve("restore.log");
        Process tool = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            Await.await("the restore", () -> !tool.isAlive());
        } finally {
            Processes.kill(tool);
        }
        assertEquals(0, tool.exitValue(), Files.readString(output));
    }

    /** Returns a field of INFO, or the default if the node has no such field. */
    String infoOr(String field, String otherwise) throws IOException {
        String value = Await.field(node.text("INFO", "everything"), field);
        return value.isEmpty() ? otherwise : value;
    }
}
