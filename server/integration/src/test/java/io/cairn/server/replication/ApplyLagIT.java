package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** The apply lag of complete servers. {@code SlowReplicaTest} checks the rates. */
class ApplyLagIT {
    private final AtomicReference<CompletableFuture<Void>> gate =
            new AtomicReference<>(CompletableFuture.completedFuture(null));

    private void beforeStep(Step step) {
        if (step == Step.BEFORE_APPLY) {
            gate.get().join();
        } else if (step == Step.BEFORE_IMMEDIATE_APPLY && !gate.get().isDone()) {
            throw WouldBlockException.INSTANCE;
        }
    }

    @Test
    void writersWaitForAStalledReplicaAndOtherCommandsDoNot() throws Exception {
        try (RunningServer primary = RunningServer.start(
                        "--min-replicas-to-ack",
                        "1",
                        "--min-replicas-max-apply-lag",
                        "500",
                        "--min-replicas-ack-timeout",
                        "600000",
                        "--min-replicas-max-lag",
                        "600");
                RunningServer replica = RunningServer.start(
                        this::beforeStep, "--min-replicas-to-ack", "1", "--replicaof", "127.0.0.1 " + primary.port());
                RespClient writer = new RespClient(primary.port());
                RespClient other = new RespClient(primary.port());
                RespClient onReplica = new RespClient(replica.port())) {
            Await.await("a write is accepted", () -> "OK".equals(String.valueOf(writer.call("SET", "key", "first"))));
            Await.awaitInSync(writer, onReplica);
            gate.set(new CompletableFuture<>());
            FutureTask<Object> held = new FutureTask<>(() -> writer.succeed("SET", "key", "last"));
            try {
                Await.await("the replica falls behind", () -> {
                    writer.succeed("SET", "key", "second");
                    return replication(other).contains("apply_throttled:1");
                });
                writer.succeed("SET", "large", "v".repeat(16 << 20)); // It uses up the allowance of several minutes.
                new Thread(held).start();

                assertEquals(0L, other.succeed("PUBLISH", "channel", "message"));
                Await.await(
                        "the primary shows the backlog",
                        () -> replication(other)
                                .matches(
                                        "(?s).*,receive_lag_bytes=0,apply_lag_bytes=[0-9]{8},promotion_millis=[0-9]{4,}.*"));
                assertTrue(Long.parseLong(Await.field(replication(onReplica), "promotion_millis")) > 0);
                Await.awaitText("code=writes_throttled", () -> other.text("INFO", "health"));
                assertEquals("second", other.text("GET", "key"));
                assertFalse(held.isDone());
            } finally {
                gate.get().complete(null);
            }
            held.get();
            Await.awaitInfo(other, "apply_throttled:0");
            assertEquals("last", other.text("GET", "key"));
        }
    }

    private static String replication(RespClient client) throws IOException {
        return client.text("INFO", "replication");
    }
}
