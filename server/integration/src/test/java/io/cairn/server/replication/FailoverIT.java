package io.cairn.server.replication;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInfo;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Peer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests FAILOVER under write load. Either server may be a real Redis. */
class FailoverIT {
    private static final String LOCAL = "127.0.0.1";

    private static String info(RespClient client) throws IOException {
        return client.text("INFO");
    }

    /** Hands over between two nodes under writes; nothing that was acknowledged is lost, and no snapshot is taken. */
    private static void handOver(int from, int to) throws Exception {
        try (RespClient primary = new RespClient(from);
                RespClient replica = new RespClient(to)) {
            replica.succeed("REPLICAOF", LOCAL, from);
            awaitInfo(replica, "master_link_status:up");
            awaitInfo(primary, "state=online");
            AtomicInteger written = new AtomicInteger();
            Thread writer = new Thread(() -> write(from, written), "writer");
            writer.start();
            await("there are some writes", () -> written.get() >= 100);
            primary.succeed("FAILOVER", "TO", LOCAL, to, "TIMEOUT", "30000");
            writer.join();
            awaitInfo(replica, "role:master");
            awaitInfo(primary, "role:slave");
            awaitInfo(primary, "master_link_status:up");
            awaitInfo(primary, "master_failover_state:no-failover");
            assertEquals((long) written.get(), replica.call("DBSIZE"));
            assertTrue(info(replica).contains("sync_full:0"), "a snapshot was taken");
            replica.succeed("SET", "after", "1");
            assertEquals(1L, replica.call("WAIT", "1", "30000"));
            assertEquals("1", primary.text("GET", "after"));
        }
    }

    /** Writes until the node says that it is none to write to any more. */
    private static void write(int port, AtomicInteger written) {
        try (RespClient client = new RespClient(port)) {
            while ("OK".equals(client.call("SET", "key" + written.get(), "1"))) {
                written.incrementAndGet();
            }
        } catch (IOException e) {
            return; // a real Redis may end the connection of a client that waits
        }
    }

    @Test
    @Tag("smoke")
    void betweenTwoCairns() throws Exception {
        try (RunningServer one = RunningServer.start();
                RunningServer other = RunningServer.start()) {
            handOver(one.port(), other.port());
        }
    }

    @Test
    void toARealRedis() throws Exception {
        try (RunningServer one = RunningServer.start();
                Peer other = Peer.startInstalled()) {
            handOver(one.port(), other.port());
        }
    }

    @Test
    @Tag("smoke")
    void fromARealRedis() throws Exception {
        try (Peer one = Peer.startInstalled();
                RunningServer other = RunningServer.start()) {
            handOver(one.port(), other.port());
        }
    }

    @Test
    void isAbortedByAClientOrOnTimeout() throws Exception {
        try (RunningServer one = RunningServer.start();
                RunningServer other = RunningServer.start();
                RespClient primary = new RespClient(one.port());
                RespClient replica = new RespClient(other.port())) {
            replica.succeed("REPLICAOF", LOCAL, one.port());
            awaitInfo(primary, "state=online");
            other.context()
                    .exclusively(
                            () -> { // so it applies nothing, and acknowledges nothing new
                                try {
                                    primary.succeed("SET", "key", "1");
                                    primary.succeed("FAILOVER");
                                    assertTrue(info(primary).contains("master_failover_state:waiting-for-sync"));
                                    assertEquals(
                                            new RespClient.Failure("ERR FAILOVER already in progress."),
                                            primary.call("FAILOVER"));
                                    primary.succeed("FAILOVER", "ABORT");
                                    primary.succeed("SET", "key", "2");
                                    primary.succeed("FAILOVER", "TIMEOUT", "50");
                                    primary.succeed("SET", "key", "3"); // as soon as time is over
                                } catch (IOException e) {
                                    throw new AssertionError(e);
                                }
                            });
            awaitInfo(primary, "master_failover_state:no-failover");
            assertTrue(info(primary).contains("role:master"));
        }
    }

    @Test
    void shutdownWaitsForReplicasUnlessItIsAborted() throws Exception {
        try (RunningServer one = RunningServer.start("--shutdown-timeout", "1000");
                RunningServer other = RunningServer.start();
                RespClient primary = new RespClient(one.port());
                RespClient operator = new RespClient(one.port());
                RespClient replica = new RespClient(other.port())) {
            replica.succeed("REPLICAOF", LOCAL, one.port());
            awaitInfo(primary, "state=online");
            CompletableFuture<Object> answer = new CompletableFuture<>();
            other.context()
                    .exclusively(
                            () -> { // so it applies nothing, and acknowledges nothing new
                                try {
                                    primary.succeed("SET", "key", "1");
                                    CompletableFuture.runAsync(() -> answer.complete(shutdown(one.port())));
                                    await("it can be aborted", () -> "OK".equals(operator.call("SHUTDOWN", "ABORT")));
                                } catch (IOException e) {
                                    throw new AssertionError(e);
                                }
                            });
            assertEquals(new RespClient.Failure("ERR Errors trying to SHUTDOWN. Check logs."), answer.get());
            primary.succeed("SET", "key", "2");
            CompletableFuture.runAsync(() -> shutdown(one.port()));
            one.awaitShutdown();
            assertEquals("2", replica.text("GET", "key"));
        }
    }

    private static Object shutdown(int port) {
        try (RespClient client = new RespClient(port)) {
            return client.call("SHUTDOWN");
        } catch (IOException e) {
            return "(closed)";
        }
    }

    @Test
    void isForcedToALaggingReplicaOnTimeout() throws Exception {
        try (RunningServer one = RunningServer.start();
                RunningServer other = RunningServer.start();
                RespClient primary = new RespClient(one.port());
                RespClient replica = new RespClient(other.port())) {
            replica.succeed("REPLICAOF", LOCAL, one.port());
            awaitInfo(primary, "state=online");
            other.context()
                    .exclusively(
                            () -> { // so it applies nothing, and acknowledges nothing new
                                try {
                                    primary.succeed("SET", "key", "1");
                                    primary.succeed("FAILOVER", "TO", LOCAL, other.port(), "FORCE", "TIMEOUT", "50");
                                    awaitInfo(primary, "master_failover_state:failover-in-progress");
                                } catch (IOException e) {
                                    throw new AssertionError(e);
                                }
                            });
            awaitInfo(replica, "role:master");
            awaitInfo(primary, "master_failover_state:no-failover");
            awaitInfo(primary, "master_link_status:up");
            replica.succeed("SET", "after", "1");
            assertEquals(1L, replica.call("WAIT", "1", "30000"));
            assertEquals(replica.text("GET", "key"), primary.text("GET", "key"));
            assertEquals("1", primary.text("GET", "after"));
        }
    }

    @Test
    void refusesWhatRedisRefuses() throws Exception {
        try (Peer redis = Peer.start();
                RunningServer cairn = RunningServer.start();
                RespClient theirs = new RespClient(redis.port());
                RespClient ours = new RespClient(cairn.port())) {
            for (String command : List.of(
                    "FAILOVER",
                    "FAILOVER ABORT",
                    "FAILOVER ABORT TIMEOUT 10",
                    "FAILOVER TIMEOUT 0",
                    "FAILOVER TIMEOUT 10 FORCE",
                    "FAILOVER TO a b",
                    "FAILOVER TO a",
                    "FAILOVER FORCE FORCE",
                    "FAILOVER TO 127.0.0.1 1")) {
                Object[] words = command.split(" ");
                assertEquals(theirs.call(words), ours.call(words), command);
            }
        }
    }
}
