package io.cairn.server.replication;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInSync;
import static io.cairn.testing.peer.Await.awaitInfo;
import static io.cairn.testing.peer.Await.field;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.cairn.server.session.Session;
import io.cairn.testing.nodes.Relay;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a pause holds on a replica, and on a primary that is becoming one. */
final class PausedNodesIT {
    private static long number(RespClient client, String name) throws IOException {
        return Long.parseLong(field(client.text("INFO", "everything"), name));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--engine rocksdb", "--engine memory --wal no"})
    void aPausedReplicaKeepsItsDataUnchanged(String options) throws IOException {
        try (RunningServer server = RunningServer.start("--repl-diskless-sync-delay", "0");
                RespClient primary = new RespClient(server.port());
                RunningServer follower = RunningServer.start(options.split(" "));
                RespClient replica = new RespClient(follower.port())) {
            replica.succeed("REPLICAOF", "127.0.0.1", server.port());
            awaitInfo(replica, "master_link_status:up");
            primary.succeed("SET", "k", "before");
            awaitInSync(primary, replica);

            replica.succeed("CLIENT", "PAUSE", Await.PATIENCE_MILLIS, "WRITE");
            primary.succeed("SET", "k", "during");
            assertEquals(0L, primary.succeed("WAIT", 1, 300));
            assertEquals("before", replica.text("GET", "k"));

            replica.succeed("CLIENT", "UNPAUSE");
            awaitInSync(primary, replica);
            assertEquals("during", replica.text("GET", "k"));
            assertEquals(1, number(primary, "sync_full"));
        }
    }

    @Test
    void aPromotionAppliesWhatAPausedReplicaHasLogged() throws IOException {
        try (RunningServer server = RunningServer.start("--repl-diskless-sync-delay", "0");
                RespClient primary = new RespClient(server.port());
                RunningServer follower = RunningServer.start("--replicaof", "127.0.0.1 " + server.port());
                RespClient replica = new RespClient(follower.port())) {
            awaitInfo(replica, "master_link_status:up");
            replica.succeed("CLIENT", "PAUSE", 10L * Await.PATIENCE_MILLIS, "WRITE");
            primary.succeed("SET", "k", "during");
            long end = number(primary, "master_repl_offset");
            await("the write is logged", () -> number(replica, "slave_read_repl_offset") >= end);
            assertEquals(0L, replica.succeed("EXISTS", "k"));

            replica.succeed("REPLICAOF", "NO", "ONE");
            assertEquals("during", replica.text("GET", "k"));
        }
    }

    /** The former primary stays paused as a replica, and the target cannot catch up until its own pause ends. */
    @Test
    void aFailoverBetweenPausedNodesLosesNoWrite() throws IOException {
        try (RunningServer server = RunningServer.start("--repl-diskless-sync-delay", "0");
                RespClient former = new RespClient(server.port());
                RunningServer follower = RunningServer.start("--replicaof", "127.0.0.1 " + server.port());
                RespClient target = new RespClient(follower.port())) {
            awaitInfo(target, "master_link_status:up");
            awaitInfo(former, "state=online");
            target.succeed("CLIENT", "PAUSE", 10L * Await.PATIENCE_MILLIS, "WRITE");
            former.succeed("INCR", "counter");
            former.succeed("CLIENT", "PAUSE", 10L * Await.PATIENCE_MILLIS, "WRITE");
            former.succeed("FAILOVER");

            target.succeed("CLIENT", "UNPAUSE");
            awaitInfo(target, "role:master");
            awaitInfo(former, "master_link_status:up");
            awaitInfo(former, "master_failover_state:no-failover");
            assertEquals(2L, target.succeed("INCR", "counter"));
            assertEquals("1", former.text("GET", "counter"));

            former.succeed("CLIENT", "UNPAUSE");
            awaitInSync(target, former);
            assertEquals("2", former.text("GET", "counter"));
            assertEquals(0, number(target, "sync_full"));
        }
    }

    /** The target announces the port of a relay, which withholds the request to take over. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClientIsRedirectedOnlyOnceTheFailoverHasSucceeded(boolean isAborted) throws IOException {
        try (RunningServer server = RunningServer.start("--repl-diskless-sync-delay", "0");
                RespClient admin = new RespClient(server.port());
                RunningServer target = RunningServer.start();
                RespClient replica = new RespClient(target.port());
                Relay relay = Relay.metered(target.port());
                RawClient writer = server.connect();
                RawClient reader = server.connect();
                RawClient consumer = server.connect();
                RawClient transaction = server.connect()) {
            replica.succeed("CONFIG", "SET", "replica-announce-port", relay.port());
            replica.succeed("REPLICAOF", "127.0.0.1", server.port());
            awaitInfo(replica, "master_link_status:up");
            awaitInfo(admin, "state=online");
            List<RawClient> clients = List.of(writer, reader, consumer, transaction);
            for (RawClient client : clients) {
                client.call("CLIENT", "CAPA", "redirect");
            }
            transaction.call("MULTI");
            transaction.call("SET", "t", "1");
            consumer.send(RawClient.request("BLPOP", "jobs", "0"));
            await("the consumer is blocked", () -> server.sessions().stream().anyMatch(Session::isBlocked));

            admin.succeed("FAILOVER");
            awaitInfo(admin, "role:slave");
            writer.send(RawClient.request("SET", "k", "1"));
            reader.send(RawClient.request("GET", "none"));
            transaction.send(RawClient.request("EXEC"));
            await(
                    "all wait, or one has a reply",
                    () -> server.sessions().stream().filter(Session::isBlocked).count() == clients.size()
                            || writer.isAnswered()
                            || reader.isAnswered()
                            || transaction.isAnswered());
            for (RawClient client : clients) {
                assertFalse(client.isAnswered());
            }

            if (isAborted) {
                admin.succeed("FAILOVER", "ABORT");
                assertEquals("+OK\r\n$-1\r\n*1\r\n+OK\r\n", writer.reply() + reader.reply() + transaction.reply());
                admin.succeed("RPUSH", "jobs", "a");
                assertEquals("*2\r\n$4\r\njobs\r\n$1\r\na\r\n", consumer.reply());
            } else {
                relay.forwardAll();
                for (RawClient client : clients) {
                    assertEquals("-REDIRECT 127.0.0.1:" + relay.port() + "\r\n", client.reply());
                }
                assertEquals("master", field(replica.text("INFO", "replication"), "role"));
                assertEquals("+PONG\r\n+PONG\r\n", transaction.call("PING") + consumer.call("PING"));
            }
        }
    }
}
