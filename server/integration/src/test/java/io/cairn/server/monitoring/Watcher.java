package io.cairn.server.monitoring;

import io.cairn.testing.Processes;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerProgram;
import java.io.File;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * An external monitoring program that serves its own port.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class Watcher implements AutoCloseable {
    private final Process process;

    private Watcher(Process process) {
        this.process = process;
    }

    /** Starts a program, and waits until it answers at {@code path}; where it cannot be had the test is skipped. */
    static Watcher start(String name, int port, String path, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(new PeerProgram(name).path()));
        command.addAll(List.of(options));
        File log = File.createTempFile(name, ".log");
        log.deleteOnExit();
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log)
                .start();
        Watcher watcher = new Watcher(process);
        try {
            Await.await(name + " answers, its log is " + log, () -> {
                if (!process.isAlive()) {
                    throw new AssertionError(name + " has ended, its log is " + log);
                }
                return answers(port, path);
            });
            return watcher;
        } catch (IOException | AssertionError e) {
            watcher.close();
            throw e;
        }
    }

    private static boolean answers(int port, String path) {
        try {
            get(port, path);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** What stands at a path of a port of this machine. */
    static String get(int port, String path) throws IOException {
        HttpURLConnection connection = (HttpURLConnection)
                URI.create("http://127.0.0.1:" + port + path).toURL().openConnection();
        connection.setReadTimeout(Await.PATIENCE_MILLIS);
        return new String(connection.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        Processes.kill(process);
    }
}
