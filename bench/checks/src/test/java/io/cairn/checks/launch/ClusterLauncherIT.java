package io.cairn.checks.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code cairn cluster} as a user would, on the jar that this build has made. */
class ClusterLauncherIT {
    private static final Path ROOT =
            Path.of(Objects.requireNonNull(System.getProperty("cairn.root"), "the build sets cairn.root"));
    private static final long PATIENCE_MINUTES = 5;
    private static final Pattern PORT = Pattern.compile("is ready; try: redis-cli -c -p (\\d+)");

    @TempDir
    Path directory;

    @AfterEach
    void stop() throws Exception {
        finish("stop", "--dir", "data");
    }

    private Process run(Path output, String... words) throws IOException {
        List<String> command = new ArrayList<>(List.of(ROOT.resolve("bin/cairn").toString(), "cluster"));
        command.addAll(List.of(words));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().put("CAIRN_NO_BUILD", "1");
        builder.environment().merge("CAIRN_JAVA_OPTS", " -XX:TieredStopAtLevel=1", String::concat);
        Process process = builder.start();
        process.getOutputStream().close();
        return process;
    }

    private record Result(int status, String output) {}

    private Result finish(String... words) throws Exception {
        Path output = Files.createTempFile(directory, "output", "");
        Process process = run(output, words);
        if (!process.waitFor(PATIENCE_MINUTES, TimeUnit.MINUTES)) {
            process.destroy();
            throw new AssertionError("does not end: " + Files.readString(output));
        }
        return new Result(process.exitValue(), Files.readString(output));
    }

    private void assertRefused(String reason, String... words) throws Exception {
        assertFails(1, reason, words);
    }

    private void assertFails(int status, String reason, String... words) throws Exception {
        Result result = finish(words);
        assertEquals(status, result.status(), result.output());
        assertTrue(result.output().contains(reason), result.output());
    }

    @Test
    @Timeout(value = 4 * PATIENCE_MINUTES, unit = TimeUnit.MINUTES)
    @Tag("full")
    void servesUntilItIsStopped() throws Exception {
        Path output = directory.resolve("output");
        Process launcher = run(output, "--dir", "data");
        Matcher serves = PORT.matcher("");
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2 * PATIENCE_MINUTES);
        while (!serves.reset(Files.readString(output)).find()) {
            assertTrue(launcher.isAlive() && System.nanoTime() < deadline, Files.readString(output));
            TimeUnit.MILLISECONDS.sleep(100);
        }
        try (RespClient client = new RespClient(Integer.parseInt(serves.group(1)))) {
            String info = client.text("CLUSTER", "INFO");
            assertTrue(info.contains("cluster_known_nodes:6") && info.contains("cluster_size:3"), info);
        }
        assertRefused("is already running", "--dir", "data");
        long pid = Long.parseLong(Files.readString(directory.resolve("data/" + serves.group(1) + "/pid"))
                .strip());
        ProcessHandle node = ProcessHandle.of(pid).orElseThrow();
        node.destroyForcibly();
        node.onExit().get();
        Result stopped = finish("stop", "--dir", "data");
        assertEquals(0, stopped.status(), stopped.output());
        assertTrue(launcher.waitFor(PATIENCE_MINUTES, TimeUnit.MINUTES), "the launcher ends with its nodes");
        assertEquals(1, launcher.exitValue(), Files.readString(output));
        assertTrue(Files.readString(output).contains("1 of 6 nodes exited abnormally"), Files.readString(output));
        assertRefused("no cluster is running", "stop", "--dir", "data");
    }

    @Test
    void leavesAnotherProgramsPortAlone() throws Exception {
        try (ServerSocketChannel other = ServerSocketChannel.open()) {
            int port = FreePort.find();
            other.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            other.configureBlocking(false);
            assertRefused("is in use; choose another --port", "--dir", "data", "--port", Integer.toString(port));
            assertNull(other.accept(), "nobody has called it");
        }
    }

    @Test
    void refusesInvalidArguments() throws Exception {
        assertFails(2, "unknown argument", "begin");
        assertFails(2, "--port needs a value", "--port");
        assertFails(2, "--port must be a number", "--port", "none");
        assertFails(2, "--port must be a number", "--port", "65000");
        Files.createDirectories(directory.resolve("data/letters"));
        assertRefused("is not empty", "--dir", "data");
    }
}
