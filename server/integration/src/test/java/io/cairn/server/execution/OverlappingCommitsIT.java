package io.cairn.server.execution;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks other clients while a commit has reached the WAL, but has not written its rows. */
final class OverlappingCommitsIT {
    private final AtomicBoolean pauses = new AtomicBoolean();
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    private final StepObserver steps = step -> {
        if (step == Step.BEFORE_ROWS && pauses.getAndSet(false)) {
            resumed.join();
        }
    };

    /** Each connection has its own event loop, so the paused commit does not keep the primary from sending its WAL. */
    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void thePrimaryDoesNotReturnAValueThatItsReplicaHasAlreadyReplaced(String engine) throws IOException {
        try (RunningServer primary = RunningServer.start(steps, "--io-threads", "4", "--engine", engine);
                RawClient writer = primary.connect();
                RawClient reader = primary.connect();
                RunningServer replica = RunningServer.start("--replicaof", "127.0.0.1 " + primary.port());
                RawClient toReplica = replica.connect()) {
            writer.call("SET", "key", "old");
            Await.awaitText("old", () -> toReplica.call("GET", "key"));
            assertEquals("$3\r\nold\r\n", reader.call("GET", "key"));
            primary.holdFlushes();
            pauses.set(true);
            try {
                writer.send(RawClient.request("SET", "key", "new"));
                Await.awaitText("new", () -> toReplica.call("GET", "key"));
                reader.send(RawClient.request("GET", "key"));
                Await.await("the read has begun", () -> reader.isAnswered() || isAReadWaiting());
            } finally {
                resumed.complete(true);
            }
            assertEquals("$3\r\nnew\r\n", reader.reply());
        }
    }

    private static boolean isAReadWaiting() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Arrays::stream)
                .anyMatch(frame -> frame.getMethodName().equals("awaitPublication"));
    }

    @Test
    void waitaofDoesNotDependOnTheRowsOfOtherClients() throws IOException {
        try (RunningServer server = RunningServer.start(steps, "--io-threads", "4");
                RespClient waiter = new RespClient(server.port());
                RespClient first = new RespClient(server.port());
                RespClient second = new RespClient(server.port())) {
            Keyspace keyspace = server.context().keyspace();
            for (RespClient client : List.of(first, second, waiter)) {
                client.succeed("MSET", "a", "old", "b", "old");
            }
            server.holdFlushes(); // a flush would wait for the first commit, and keep the second out of the WAL
            pauses.set(true);
            try {
                first.send("SET", "a", "new");
                first.flush();
                Await.await("the first commit", () -> !pauses.get());
                second.send("SET", "b", "new");
                second.flush();
                Await.await("the second record", () -> keyspace.lagBytes() > 0);
                keyspace.wal().sync();
                assertEquals(List.of(1L, 0L), waiter.list("WAITAOF", 0, 0, 0));
            } finally {
                resumed.complete(true);
            }
        }
    }
}
