package io.cairn.server.crash;

import io.cairn.server.Main;
import io.cairn.testing.Processes;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.JavaCommand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A server process in a synchronous shard, on a {@link FaultyDisk}. It keeps its ports and its data across restarts.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class FaultyNode implements AutoCloseable {
    private static final int PATIENCE_MILLIS = 2_000;
    private static final int LOG_LINES = 80;

    final int port = FreePort.find();
    final int busPort = FreePort.find();
    final FaultyDisk disk;
    private final Path log;
    private Process process;

    FaultyNode(Path directory) throws IOException, InterruptedException {
        disk = new FaultyDisk(directory.resolve("data-" + port), directory);
        log = directory.resolve("log-" + port);
        start();
    }

    void start() throws IOException {
        List<String> directives = new ArrayList<>(List.of("--bind", "127.0.0.1", "--port", "" + port));
        directives.addAll(List.of("--dir", disk.data().toString(), "--min-free-disk-bytes", "64mb"));
        directives.addAll(List.of("--cluster-enabled", "yes", "--cluster-port", "" + busPort));
        directives.addAll(List.of("--cluster-node-timeout", "2000", "--min-replicas-to-ack", "1"));
        ProcessBuilder builder = new ProcessBuilder(JavaCommand.of(List.of(), Main.class.getName(), directives))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(disk.environment());
        process = builder.start();
    }

    boolean isRunning() {
        return process.isAlive();
    }

    void kill() {
        Processes.kill(process);
    }

    /** Returns the reply as text, or the reason why there is none. */
    String call(Object... command) {
        try (RespClient client = new RespClient(port, PATIENCE_MILLIS)) {
            Object reply = client.call(command);
            return reply instanceof byte[] text ? new String(text, StandardCharsets.UTF_8) : String.valueOf(reply);
        } catch (IOException e) {
            return e.toString();
        }
    }

    /** Returns a field of INFO replication, or an empty string. */
    String field(String name) {
        return Await.field(call("INFO", "replication"), name);
    }

    /** Returns whether this node is a primary and reports no problem. */
    boolean isHealthyPrimary() {
        String info = call("INFO", "replication", "health");
        return info.contains("role:master") && info.contains("ready:1") && !info.contains("problem0");
    }

    /** Returns the health and the end of the log, for the message of a failure. */
    String describe() {
        try {
            List<String> lines = Files.readAllLines(log, StandardCharsets.ISO_8859_1).stream()
                    .filter(line -> !line.startsWith("\t"))
                    .toList();
            return "\nnode " + port + ":\n" + call("INFO", "health")
                    + String.join("\n", lines.subList(Math.max(0, lines.size() - LOG_LINES), lines.size()));
        } catch (IOException e) {
            return e.toString();
        }
    }

    @Override
    public void close() {
        kill();
    }
}
