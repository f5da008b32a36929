package io.cairn.server.execution;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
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
    @ValueSource(strings = {"--engine rocksdb", "--engine memory", "--appendfsync always"})
    void aReplicaGetsNoWriteBeforeThePrimaryShowsIt(String directive) throws IOException {
        try (RunningServer primary = startPrimary(directive);
                RawClient writer = primary.connect();
                RawClient reader = primary.connect();
                RawClient stream = primary.connect();
                RunningServer replica = RunningServer.start("--replicaof", "127.0.0.1 " + primary.port());
                RawClient toReplica = replica.connect()) {
            writer.call("SET", "key", "old");
            Await.awaitText("old", () -> toReplica.call("GET", "key"));
            Keyspace keyspace = primary.context().keyspace();
            primary.holdFlushes();
            try {
                long start = keyspace.end();
                beginPausedWrite(writer);
                keyspace.wal().sync();

                // A feed sends all that it may together with its reply to PSYNC.
                assertTrue(
                        stream.psync(keyspace.wal().identity().id(), start + 1).startsWith("+CONTINUE"));
                assertFalse(stream.end().contains("added"));
                for (RawClient node : List.of(toReplica, reader)) {
                    assertEquals("$3\r\nold\r\n", node.call("GET", "key"));
                    assertFalse(node.call("SCAN", "0").contains("added"));
                }
            } finally {
                resumed.complete(true);
            }
            Await.awaitText("new", () -> toReplica.call("GET", "key"));
            assertTrue(reader.call("SCAN", "0").contains("added"));
            assertEquals("$3\r\nnew\r\n", reader.call("GET", "key"));
        }
    }

    /** Recovery applies the record, and a handover waits until a replica has all of the WAL. */
    @Test
    void aReplicaGetsTheRecordOfACommitWhoseRowsHaveFailed() throws IOException {
        try (RunningServer primary = startPrimary("--engine memory");
                RawClient writer = primary.connect();
                RunningServer replica = RunningServer.start("--replicaof", "127.0.0.1 " + primary.port());
                RawClient toReplica = replica.connect()) {
            writer.call("SET", "key", "old");
            Await.awaitText("old", () -> toReplica.call("GET", "key"));
            try {
                beginPausedWrite(writer);
            } finally {
                resumed.completeExceptionally(new IOException("injected"));
            }
            assertEquals("", writer.readAll());
            Await.awaitText("new", () -> toReplica.call("GET", "key"));
        }
    }

    /** Starts a primary that sends no pings, because one could be paused instead of the write. */
    private RunningServer startPrimary(String directive) throws IOException {
        return RunningServer.start(steps, ("--io-threads 8 --repl-ping-replica-period 3600 " + directive).split(" "));
    }

    private void beginPausedWrite(RawClient writer) throws IOException {
        pauses.set(true);
        writer.send(RawClient.request("MSET", "key", "new", "added", "new"));
        Await.await("the record is appended", () -> !pauses.get());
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
