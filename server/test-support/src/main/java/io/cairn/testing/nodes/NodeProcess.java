package io.cairn.testing.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.Latin1;
import io.cairn.testing.Processes;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The successive processes of one node, which append to one log.
 *
 * <p><i>Confined to the test's thread</i>, except for the queries.
 */
final class NodeProcess {
    private final Path log;
    private volatile @Nullable Process process;
    private volatile @Nullable Process latest; // remains after the test has stopped it
    private volatile boolean isSuspended;

    NodeProcess(Path log) {
        this.log = log;
    }

    void launch(List<String> command, Map<String, String> environment) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().putAll(environment);
        latest = builder.start();
        process = latest;
        isSuspended = false;
    }

    Process latest() {
        return Objects.requireNonNull(latest, "the node has had no process");
    }

    boolean isAlive() {
        Process current = process;
        return current != null && current.isAlive();
    }

    boolean isSuspended() {
        return isSuspended;
    }

    /** Returns whether the process has exited although the test did not stop it. */
    boolean hasExited() {
        Process current = process;
        return current != null && !current.isAlive() && current == process;
    }

    void kill() {
        Process current = process;
        process = null;
        isSuspended = false;
        if (current != null) {
            Processes.kill(current);
        }
    }

    /** Sends SIGTERM, and returns the exit status. */
    int terminate() throws IOException {
        Process current = latest();
        current.destroy();
        Await.await("the exit of the process of " + log.getFileName(), () -> !current.isAlive());
        process = null;
        return current.exitValue();
    }

    void suspend(boolean suspends) throws IOException {
        Process current = process;
        if (current != null && suspends != isSuspended) {
            Process signal = new ProcessBuilder("kill", suspends ? "-STOP" : "-CONT", "" + current.pid()).start();
            assertEquals(0, signal.onExit().join().exitValue(), "the exit status of kill");
            isSuspended = suspends;
        }
    }

    void input(String line) throws IOException {
        OutputStream in = Objects.requireNonNull(process).getOutputStream();
        in.write(Latin1.bytes(line + "\n"));
        in.flush();
    }

    String log() throws IOException {
        return Files.exists(log) ? Files.readString(log, StandardCharsets.ISO_8859_1) : "";
    }
}
