package io.cairn.server.search;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.testing.InstalledProgram;
import io.cairn.testing.peer.PeerProgram;
import io.cairn.testing.server.RunningServer;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the programs in {@code server/frameworks}, which use search through unmodified frameworks. Each is a process
 * with its own class path and an empty server. {@code bin/cairn-test} downloads the frameworks and builds the programs.
 */
@Tag("full")
class FrameworksIT {
    private static final Path PROGRAMS = Path.of(System.getProperty("cairn.root"), "server", "frameworks");
    private static final String MISSING = "the frameworks are missing; bin/cairn-test FrameworksIT downloads them";

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"langchain4j", "spring-ai"})
    void java(String framework) throws Exception {
        Path target = PROGRAMS.resolve(framework).resolve("target");
        assumeTrue(Files.exists(target.resolve("class-path")), MISSING);
        run(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Djdk.net.hosts.file=" + System.getProperty("jdk.net.hosts.file", "/dev/null"),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                target.resolve("test-classes") + File.pathSeparator + Files.readString(target.resolve("class-path")),
                "io.cairn.frameworks.Stores");
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis-om", "langgraph"})
    void node(String framework) throws Exception {
        assumeTrue(Files.exists(PROGRAMS.resolve("node/node_modules")), MISSING);
        run(
                InstalledProgram.require("node"),
                PROGRAMS.resolve("node/" + framework + ".js").toString());
    }

    @Test
    void python() throws Exception {
        run(
                new PeerProgram("redis-py").path(),
                "-I",
                PROGRAMS.resolve("python/redis-py.py").toString());
    }

    private void run(String... command) throws IOException, InterruptedException {
        try (RunningServer server = RunningServer.start("--search-timeout", "0")) {
            Path output = directory.resolve("output");
            ProcessBuilder builder =
                    new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
            builder.command().add(String.valueOf(server.port()));
            builder.environment().keySet().retainAll(List.of("PATH", "RES_OPTIONS"));
            Process process = builder.start();
            try {
                boolean hasEnded = process.waitFor(4, TimeUnit.MINUTES);
                String log = Files.readString(output);
                assertTrue(hasEnded && log.endsWith("passed\n"), log);
                assertEquals(0, process.exitValue(), log);
            } finally {
                process.destroyForcibly().waitFor();
            }
        }
    }
}
