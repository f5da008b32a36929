package io.cairn.server.replication;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A server in this process that keeps its port and its data across restarts. No timeout expires during a test.
 *
 * <p><i>Confined to the test's thread.</i>
 */
final class RestartableNode implements AutoCloseable {
    private static final String LONG = "1000000";

    private final int port = FreePort.find();
    private final List<String> directives;
    private Path directory;
    private volatile @Nullable RunningServer server;
    private volatile StepObserver steps = StepObserver.NONE;

    RestartableNode(Path directory, int acks, String... more) throws IOException {
        this.directory = directory;
        directives = new ArrayList<>(List.of("--port", "" + port, "--min-replicas-to-ack", "" + acks));
        directives.addAll(List.of("--min-replicas-ack-timeout", LONG, "--min-replicas-max-lag", LONG));
        directives.addAll(List.of("--repl-timeout", LONG, "--shutdown-timeout", "0"));
        directives.addAll(List.of(more));
    }

    int port() {
        return port;
    }

    Path directory() {
        return directory;
    }

    /** Uses another data directory from the next start on. */
    void directory(Path other) {
        directory = other;
    }

    /** Reports the engine's steps from now on. */
    void observe(StepObserver observer) {
        steps = observer;
    }

    /** Returns the duration of the storage fault. The observer may call this, even while commands are blocked. */
    long giveWayMillis() {
        return Objects.requireNonNull(server).storageWatch().giveWayMillis();
    }

    /** Starts the server as a primary, unless the directives say otherwise. */
    RestartableNode start(String... more) throws IOException {
        List<String> all = new ArrayList<>(directives);
        all.addAll(List.of("--dir", Files.createDirectories(directory).toString()));
        all.addAll(List.of(more));
        server = RunningServer.start(step -> steps.at(step), all.toArray(String[]::new));
        return this;
    }

    RestartableNode startAsReplicaOf(RestartableNode primary) throws IOException {
        return start("--replicaof", "127.0.0.1", "" + primary.port);
    }

    void follow(RestartableNode primary) throws IOException {
        assertEquals("OK", call("REPLICAOF", "127.0.0.1", primary.port));
    }

    void promote() throws IOException {
        assertEquals("OK", call("REPLICAOF", "NO", "ONE"));
    }

    @Nullable
    Object call(Object... command) throws IOException {
        try (RespClient client = new RespClient(port)) {
            return client.call(command);
        }
    }

    String text(Object... command) throws IOException {
        try (RespClient client = new RespClient(port)) {
            return client.text(command);
        }
    }

    String info() throws IOException {
        return text("INFO", "replication");
    }

    String field(String name) throws IOException {
        return Await.field(info(), name);
    }

    /** Waits until INFO replication contains all the texts at once. */
    void awaitInfo(String... texts) throws IOException {
        String[] last = {""};
        await(() -> List.of(texts) + " in " + last[0], () -> {
            last[0] = info();
            return List.of(texts).stream().allMatch(last[0]::contains);
        });
    }

    /** Waits until this primary accepts writes and the given number of replicas know that they are members. */
    void awaitCounting(int replicas) throws IOException {
        // INFO is not atomic: the first match may count a replica whose membership change has only just begun.
        for (int i = 0; i < 2; i++) {
            awaitInfo("quorum_state:ok", "quorum_changing:0", "counting_replicas:" + replicas);
        }
    }

    /** Runs a task while the server executes no commands. */
    void whileStalled(Task task) {
        Objects.requireNonNull(server).context().exclusively(() -> {
            try {
                task.run();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    interface Task {
        void run() throws IOException;
    }

    @Override
    public void close() throws IOException {
        stop();
    }

    void stop() throws IOException {
        if (server != null) {
            server.close();
            server = null;
        }
    }
}
