package io.cairn.server.embedding;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.embedded.EmbeddedCairn;
import io.cairn.testing.Tier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.util.Environment;

/** Tests the effects of embedded servers on their process, with {@link HostProgram}. */
class HostProcessIT {
    @TempDir
    Path directory;

    private final Map<String, String> environment = new HashMap<>();

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void startsAndStopsLeakNothingAndChangeNoGlobalState() throws Exception {
        System.out.println(run(0, "cycles", System.getProperty("cairn.embedded.cycles", Tier.choose("4", "12"))));
    }

    /** A process loses its POSIX lock when it closes any descriptor of the file. */
    @Test
    void refusedStartKeepsDirectoryLockedForOtherProcesses() throws Exception {
        try (EmbeddedCairn server = EmbeddedCairn.builder()
                .directive("engine", "memory")
                .directive("wal", "no")
                .start()) {
            Path link = Files.createSymbolicLink(directory.resolve("link"), server.directory());
            assertThrows(IOException.class, EmbeddedCairn.builder().directory(link)::start);
            String output = run(1, "start", link.toString());
            assertTrue(output.contains("is in use by a running instance"), output);
        }
    }

    @Test
    @Tag("full")
    void namesTheCauseIfTheNativeLibraryCannotBeLoaded() throws Exception {
        environment.put("ROCKSDB_SHAREDLIB_DIR", directory.resolve("missing").toString());
        run(0, "no-library");
    }

    /** RocksDB would replace this file, which another process may be loading. */
    @Test
    void unpacksTheNativeLibraryIntoADirectoryOfItsOwn() throws Exception {
        Path shared = Files.createDirectory(directory.resolve("shared"));
        Path other = Files.writeString(shared.resolve(Environment.getJniLibraryFileName("rocksdb")), "in use");
        environment.put("ROCKSDB_SHAREDLIB_DIR", shared.toString());
        run(0, "start", directory.resolve("data").toString());
        assertEquals("in use", Files.readString(other));
        try (Stream<Path> entries = Files.list(shared)) {
            assertEquals(List.of(other), entries.toList());
        }
    }

    private String run(int status, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xms256m",
                "-Xmx256m",
                "-XX:+AlwaysPreTouch",
                "-XX:+UseSerialGC",
                "-XX:MarkSweepAlwaysCompactCount=1", // otherwise a full collection leaves some garbage in place
                "-XX:TieredStopAtLevel=1",
                "-XX:TrimNativeHeapInterval=200", // otherwise freed memory within malloc's arena stays resident
                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
                "-Djava.io.tmpdir=" + directory,
                "-Djdk.net.hosts.file=" + System.getProperty("jdk.net.hosts.file", "/dev/null"),
                "-cp",
                System.getProperty("java.class.path"),
                HostProgram.class.getName()));
        command.addAll(List.of(arguments));
        Path file = directory.resolve("output");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(file.toFile());
        // With these, malloc returns freed memory to the system, so that the resident size shows leaks.
        builder.environment().put("MALLOC_ARENA_MAX", "1");
        builder.environment().put("MALLOC_MMAP_THRESHOLD_", "65536");
        builder.environment().putAll(environment);
        Process process = builder.start();
        try {
            int actual = process.waitFor();
            String output = String.join(
                    "\n",
                    Files.readAllLines(file).stream()
                            .filter(line -> !line.contains(" INFO "))
                            .toList());
            assertEquals(status, actual, output);
            return output;
        } finally {
            process.destroyForcibly();
        }
    }
}
