package io.cairn.server.execution;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Checks other clients while one commit writes its rows, and the next one has only reached the WAL. */
final class OverlappingCommitsIT {
    @Test
    void waitaofDoesNotDependOnTheRowsOfOtherClients() throws IOException {
        AtomicBoolean pauses = new AtomicBoolean();
        CompletableFuture<Boolean> resumed = new CompletableFuture<>();
        StepObserver steps = step -> {
            if (step == Step.BEFORE_ROWS && pauses.getAndSet(false)) {
                resumed.join();
            }
        };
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
