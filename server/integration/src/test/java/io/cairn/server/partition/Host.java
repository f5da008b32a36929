package io.cairn.server.partition;

import io.cairn.server.peers.PeerConnection;
import io.cairn.testing.Processes;
import io.cairn.testing.peer.Await;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The server process of one host. It keeps its directory and its log across restarts.
 *
 * <p><i>Confined to the test's thread</i>, except for {@link #connect}.
 */
final class Host {
    private static final int REPLY_MILLIS = 1_500;
    private static final int LOG_LINES = 40;

    private final List<String> command;
    private final Path socket;
    private final Path log;
    private @Nullable Process process;
    private boolean isSuspended;

    Host(List<String> command, Path socket, Path log) {
        this.command = command;
        this.socket = socket;
        this.log = log;
    }

    /** Starts the process if it was killed, or resumes it if it is suspended. */
    void start() throws IOException {
        if (process == null) {
            process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                    .start();
        } else if (isSuspended) {
            Network.run("", "kill", "-CONT", Long.toString(process.pid()));
        }
        isSuspended = false;
    }

    void kill() {
        if (process != null) {
            Processes.kill(process);
            process = null;
        }
    }

    void suspend() throws IOException {
        if (process != null) {
            Network.run("", "kill", "-STOP", Long.toString(process.pid()));
            isSuspended = true;
        }
    }

    /** Writes a line to the standard input of the process, which must be running. */
    void input(String line) throws IOException {
        OutputStream in = Objects.requireNonNull(process).getOutputStream();
        in.write((line + "\n").getBytes(StandardCharsets.US_ASCII));
        in.flush();
    }

    /** Opens a connection whose operations time out soon, because the server may be suspended or hold its replies. */
    PeerConnection connect() throws IOException {
        PeerConnection connection = PeerConnection.connect(socket);
        connection.timeout(REPLY_MILLIS);
        return connection;
    }

    /** Returns the reply to a command as text, or the reason why there is none. */
    String ask(String... request) {
        return ask(REPLY_MILLIS, request);
    }

    private String ask(int timeoutMillis, String... request) {
        if (process == null || isSuspended) {
            return "not running";
        }
        if (!process.isAlive()) {
            throw new AssertionError("the server exited by itself" + lastMessages());
        }
        try (PeerConnection connection = connect()) {
            connection.timeout(timeoutMillis);
            connection.send(request);
            return text(connection.reply(IOException::new));
        } catch (IOException e) {
            return e.toString();
        }
    }

    /** Repeats a command until its reply contains a text. It waits for each reply, so that nothing is done twice. */
    void await(String text, String... request) throws IOException {
        Await.awaitText(text, () -> ask(Await.PATIENCE_MILLIS, request));
    }

    /** Converts a reply to text, with a space after each element of an array. */
    static String text(Object reply) {
        if (reply instanceof List<?> elements) {
            StringBuilder all = new StringBuilder();
            elements.forEach(element -> all.append(text(element)).append(' '));
            return all.toString();
        }
        return new String((byte[]) reply, StandardCharsets.UTF_8);
    }

    String lastMessages() {
        try {
            List<String> lines = Files.readAllLines(log, StandardCharsets.ISO_8859_1);
            return "\n" + log + ":\n"
                    + String.join("\n", lines.subList(Math.max(0, lines.size() - LOG_LINES), lines.size()));
        } catch (IOException e) {
            return "\n" + e;
        }
    }
}
