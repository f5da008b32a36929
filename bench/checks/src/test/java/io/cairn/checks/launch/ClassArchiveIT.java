package io.cairn.checks.launch;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.Processes;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.RawClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks from where the servers that {@code bin/cairn-server} starts load their classes. */
class ClassArchiveIT {
    private static final Path LAUNCHER = Path.of(System.getProperty("cairn.root"), "bin/cairn-server");
    private static final String ARCHIVED = " source: shared objects file";
    private static final String MAIN = "io.cairn.server.Main";
    private static final int KEYS = 500;

    /** Of about 7,000. The JVM cannot archive some of the classes that it generates. */
    private static final int MAX_OTHER_CLASSES = 300;

    @TempDir
    Path dir;

    private final List<Process> processes = new ArrayList<>();

    /** The launcher of another test may be creating the archive. */
    @BeforeEach
    void awaitArchive() throws IOException {
        await("the class archive", () -> classesOfVersion("").contains(MAIN + ARCHIVED));
    }

    @AfterEach
    void killAll() {
        processes.forEach(Processes::kill);
        processes.clear();
    }

    @ParameterizedTest
    @CsvSource({
        "-XX:+UseG1GC, " + MAIN,
        "-XX:+UseSerialGC, " + MAIN,
        "-XX:+UseZGC, java.lang.Object",
        "-Xmx40g, java.lang.Object"
    })
    void anotherCollectorOrALargeHeapUsesThisArchiveOrThatOfTheJdk(String option, String archived) throws IOException {
        assertTrue(classesOfVersion(option).contains(archived + ARCHIVED));
    }

    @Test
    void aRestartAfterACrashLoadsFewOtherClasses() throws IOException {
        int port = FreePort.find();
        try (RawClient primary = start("primary", port)) {
            write(primary);
            try (RawClient replica = startReplica(port)) {
                write(primary);
                awaitReplica(primary, replica);
                killAll();
            }
        }
        try (RawClient primary = start("primary", port)) {
            write(primary);
            try (RawClient replica = startReplica(port)) {
                awaitReplica(primary, replica);
                assertTrue(primary.call("INFO", "stats").contains("sync_partial_ok:1"));
                read(primary);
                read(replica);
                killAll();
            }
        }
        for (String name : List.of("primary", "replica")) {
            List<String> others = Files.readAllLines(classes(name)).stream()
                    .filter(line -> !line.contains(ARCHIVED))
                    .toList();
            assertTrue(
                    others.size() <= MAX_OTHER_CLASSES,
                    () -> others.size() + " classes of the " + name + ":\n" + String.join("\n", others));
        }
    }

    private static void write(RawClient client) throws IOException {
        String value = "v".repeat(1000);
        for (int i = 0; i < KEYS; i++) {
            client.send(RawClient.request("SET", "s" + i, value)
                    + RawClient.request("INCR", "n" + i)
                    + RawClient.request("HSET", "h" + i, "a", value, "b", value)
                    + RawClient.request("XADD", "x" + i, "*", "a", value));
            for (int replies = 0; replies < 4; replies++) {
                String reply = client.reply();
                assertTrue(!reply.startsWith("-"), reply);
            }
        }
    }

    private static void read(RawClient client) throws IOException {
        awaitText("point_reader_state:", () -> client.call("INFO", "rows").replace("point_reader_state:starting", ""));
        for (int i = 0; i < KEYS; i += 10) {
            assertTrue(client.call("GET", "s" + i).startsWith("$1000"));
            assertTrue(client.call("HGET", "h" + i, "a").startsWith("$1000"));
        }
    }

    private static void awaitReplica(RawClient primary, RawClient replica) throws IOException {
        primary.call("SET", "last", primary.call("INCR", "round").strip());
        String last = primary.call("GET", "last");
        await("the replica", () -> replica.call("GET", "last").equals(last));
    }

    private RawClient startReplica(int primaryPort) throws IOException {
        return start("replica", FreePort.find(), "--replicaof", "127.0.0.1", Integer.toString(primaryPort));
    }

    /** Starts a server with the point reader, and with more data in SST files than in its cache. */
    private RawClient start(String name, int port, String... more) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--bind", "127.0.0.1", "--port", Integer.toString(port)));
        arguments.addAll(
                List.of("--dir", Files.createDirectories(dir.resolve(name)).toString()));
        arguments.addAll(List.of("--memory-budget", "512mb", "--save", ""));
        arguments.addAll(List.of("--rocksdb-row-cache-bytes", "1mb", "--rocksdb-write-buffer-bytes", "1mb"));
        arguments.addAll(List.of(more));
        Process process = launch(name, "-Dcairn.point.reads=2", arguments);
        return RawClient.connect(port, process, output(name));
    }

    private String classesOfVersion(String option) throws IOException {
        int status =
                launch("version", option, List.of("--version")).onExit().join().exitValue();
        assertEquals(0, status, Files.readString(output("version")));
        return Files.readString(classes("version"));
    }

    private Process launch(String name, String option, List<String> arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(LAUNCHER.toString()));
        command.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output(name).toFile());
        builder.environment().put("CAIRN_NO_BUILD", "1");
        builder.environment().remove("CAIRN_NO_ARCHIVE");
        builder.environment()
                .put(
                        "CAIRN_JAVA_OPTS",
                        option + " -Xlog:class+load:file=" + classes(name).getFileName() + ":none:filecount=0");
        Process process = builder.start();
        processes.add(process);
        return process;
    }

    private Path classes(String name) {
        return dir.resolve(name + ".classes");
    }

    private Path output(String name) {
        return dir.resolve(name + ".log");
    }
}
