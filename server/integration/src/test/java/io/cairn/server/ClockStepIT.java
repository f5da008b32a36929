package io.cairn.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Relay;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.EOFException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Steps the wall clock of running servers. Only TTLs and timestamps may follow it. */
class ClockStepIT {
    private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);

    private final TestClock clock = TestClock.running();

    private static long info(RespClient client, String field) throws IOException {
        return Long.parseLong(Await.field(client.text("INFO", "everything"), field));
    }

    @Test
    void replicationContinuesAndReconnectsAfterClockIsSetBack() throws IOException {
        try (RunningServer primary = RunningServer.start(clock, "--repl-ping-replica-period", "1");
                Relay relay = Relay.to(primary.port());
                RunningServer replica = RunningServer.start(clock, "--replicaof", "127.0.0.1 " + relay.port());
                RespClient toPrimary = new RespClient(primary.port());
                RespClient toReplica = new RespClient(replica.port())) {
            toPrimary.succeed("SET", "key", "before");
            Await.awaitInSync(toPrimary, toReplica);
            long attempts = info(toReplica, "master_total_sync_attempts");
            relay.refuse(true);
            Await.await(
                    "the replica waits after a failed attempt",
                    () -> info(toReplica, "master_total_sync_attempts") > attempts
                            && Endpoint.format(toReplica.list("ROLE").get(3)).equals("connect"));

            clock.stepWall(-DAY_MILLIS);
            assertEquals("down", Await.field(toReplica.text("INFO", "replication"), "master_link_status"));
            relay.refuse(false);
            toPrimary.succeed("SET", "key", "after");
            assertEquals(1L, toPrimary.succeed("WAIT", 1, 0));
            assertEquals("after", toReplica.text("GET", "key"));
            long offset = info(toPrimary, "master_repl_offset");
            Await.await("the primary sends a ping", () -> info(toPrimary, "master_repl_offset") > offset);
        }
    }

    @Test
    void timeoutsEndAfterClockIsSetBack() throws IOException {
        try (RunningServer server = RunningServer.start(clock, "--timeout", "3000", "--io-threads", "1");
                RespClient client = new RespClient(server.port());
                RespClient waiting = new RespClient(server.port());
                RespClient idle = new RespClient(server.port())) {
            idle.succeed("PING");
            waiting.send("WAIT", 1, 1_000_000);
            waiting.flush();
            Await.awaitInfo(client, "blocked_clients:1");
            client.succeed("CLIENT", "PAUSE", 1_000_000, "WRITE");

            clock.stepWall(-DAY_MILLIS);
            clock.advance(2_000_000);
            assertEquals(0L, waiting.receive());
            client.succeed("SET", "key", "value");

            // Traffic is dated by the next periodic check, at the latest by the one that has just ended the pause.
            clock.advance(2_000_000);
            waiting.succeed("PING");
            client.succeed("PING");
            clock.advance(2_000_000);
            assertThrows(EOFException.class, idle::receive);
            Await.awaitInfo(client, "connected_clients:2");
            assertTrue(info(client, "uptime_in_seconds") >= 6000);
        }
    }

    @Test
    void onlyTtlsAndTimestampsFollowClockThatJumpsAhead() throws IOException {
        try (RunningServer primary =
                        RunningServer.start(clock, "--timeout", "3600", "--repl-timeout", "3600", "--save", "3600 1");
                RunningServer replica = RunningServer.start(
                        clock, "--replicaof", "127.0.0.1 " + primary.port(), "--repl-timeout", "3600");
                RespClient client = new RespClient(primary.port());
                RespClient idle = new RespClient(primary.port());
                RespClient toReplica = new RespClient(replica.port())) {
            idle.succeed("SET", "session", "value", "EX", 3600);
            Await.awaitInSync(client, toReplica);
            long connections = info(client, "total_connections_received");
            Object lastSave = client.succeed("LASTSAVE");

            clock.stepWall(DAY_MILLIS);
            long seconds = clock.wallMillis() / 1000;
            primary.awaitIdle();
            Await.awaitInSync(client, toReplica);
            assertEquals(0L, toReplica.succeed("DBSIZE"));
            assertTrue(Long.parseLong(client.text("EVAL", "return redis.call('TIME')[1]", 0)) >= seconds);
            assertEquals(0, info(client, "uptime_in_days"));
            assertEquals(1L, client.succeed("WAIT", 1, 0));
            assertEquals(
                    List.of(),
                    client.text("CLIENT", "LIST")
                            .lines()
                            .filter(line -> line.matches(".* (age|idle)=[0-9]{5}.*"))
                            .toList());
            idle.succeed("PING");
            assertEquals(connections, info(client, "total_connections_received"));
            assertEquals(lastSave, client.succeed("LASTSAVE"));

            client.succeed("SAVE");
            assertTrue((Long) client.succeed("LASTSAVE") >= seconds);
        }
    }

    @Test
    void clusterShowsWallTimestamps() throws IOException {
        int busPort = FreePort.find();
        try (RunningServer first = RunningServer.start(
                        clock, "--cluster-enabled", "yes", "--cluster-port", Integer.toString(busPort));
                RunningServer second = RunningServer.clusterNode();
                RespClient toFirst = new RespClient(first.port());
                RespClient toSecond = new RespClient(second.port())) {
            clock.stepWall(-DAY_MILLIS);
            long before = clock.wallMillis();
            toSecond.succeed("CLUSTER", "MEET", "127.0.0.1", first.port(), busPort);
            String id = toSecond.text("CLUSTER", "MYID");
            Await.await("a pong is received", () -> pongReceived(toFirst, id) > 0);
            long pong = pongReceived(toFirst, id);
            assertTrue(pong >= before - 1 && pong <= clock.wallMillis() + 1, Long.toString(pong));
        }
    }

    private static long pongReceived(RespClient client, String id) throws IOException {
        return client.text("CLUSTER", "NODES")
                .lines()
                .filter(line -> line.startsWith(id))
                .mapToLong(line -> Long.parseLong(line.split(" ")[5]))
                .findFirst()
                .orElse(0);
    }
}
