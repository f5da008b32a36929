package io.cairn.server.replication;

import static io.cairn.server.replication.SynchronousPair.LONG;
import static io.cairn.server.replication.SynchronousPair.OK;
import static io.cairn.server.replication.SynchronousPair.call;
import static io.cairn.server.replication.SynchronousPair.send;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.server.config.ConfigException;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.Logged;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A primary with {@code min-replicas-to-ack} never falls back to asynchronous replication by itself. */
final class MissingReplicasIT {
    private static final String NOREPLICAS = "NOREPLICAS Not enough good replicas to write.";
    private static final String[] WITHOUT_PINGS = {"--repl-ping-replica-period", LONG};

    @Test
    void logsNothingWithoutReplicas() throws IOException {
        try (RunningServer server = RunningServer.start("--engine", "memory");
                RawClient client = server.connect();
                RawClient queued = server.connect()) {
            call(client, "DEBUG SET-ACTIVE-EXPIRE 0; SET k v; SET expired v PX 1; PFADD sketch a");
            call(queued, "MULTI; SET k w");
            call(client, "CONFIG SET min-replicas-to-ack 1; DEBUG SET-ACTIVE-EXPIRE 1");
            long end = server.context().keyspace().end();
            call(client, "CONFIG SET maxmemory-policy allkeys-random maxmemory 1");
            Await.awaitText("$-1", () -> call(client, "GET expired"));
            assertEquals(":0\r\n", call(client, "EVAL return(redis.call('exists','expired')) 0"));
            assertEquals(":1\r\n", call(client, "PFCOUNT sketch"));
            for (String write : List.of("SET k w", "DEL k", "FLUSHALL", "BLPOP l 0", "EVAL redis.call('del','k') 0")) {
                assertTrue(call(client, write).startsWith("-" + NOREPLICAS), write);
            }
            assertTrue(call(queued, "EXEC").contains(NOREPLICAS));
            assertEquals("$1\r\nv\r\n", call(client, "GET k"));
            server.awaitIdle();
            assertEquals(end, server.context().keyspace().end());

            call(client, "CONFIG SET maxmemory 0 min-replicas-to-ack 0");
            server.scheduler().awaitIdle("janitor");
            assertEquals("1", Await.field(client.call("INFO"), "expired_keys"));
            assertEquals(OK, call(client, "SET k w"));
        }
    }

    @Test
    void refusesABlockedClientThatWouldWrite() throws IOException {
        try (RunningServer server = RunningServer.start("--engine", "memory");
                RawClient client = server.connect();
                RawClient blocked = server.connect()) {
            call(client, "XADD s 1 f v; XGROUP CREATE s g 0; XREADGROUP GROUP g first STREAMS s >");
            send(blocked, "XREADGROUP GROUP g second BLOCK 0 STREAMS s >");
            client.await("clients", "blocked_clients:1");
            call(client, "CONFIG SET min-replicas-to-ack 1");
            server.context().changes().changedAll(); // as after an expiry or an idle time
            assertEquals("-" + NOREPLICAS + "\r\n", blocked.reply());
        }
    }

    @Test
    void refusesWritesWhileTheDiskOfTheReplicaIsFull() throws IOException {
        try (SynchronousPair pair = new SynchronousPair();
                RawClient replica = pair.replica.connect()) {
            assertEquals(OK, call(replica, "CONFIG SET min-free-disk-bytes 1000000gb"));
            Await.awaitText("counts=no,reason=cannot_write", () -> call(pair.admin, "INFO replication"));
            pair.admin.await("replication", "quorum_state:no_replicas");
            assertEquals("-" + NOREPLICAS + "\r\n", call(pair.admin, "SET k v"));

            assertEquals(OK, call(replica, "CONFIG SET min-free-disk-bytes 1mb"));
            pair.awaitWritable();
            assertEquals("$-1\r\n", call(pair.admin, "GET k"));
        }
    }

    @Test
    void requiresTheWal() throws IOException {
        assertThrows(ConfigException.class, () -> RunningServer.inMemory("--min-replicas-to-ack", "1"));
        try (RunningServer server = RunningServer.inMemory();
                RawClient client = server.connect()) {
            assertTrue(call(client, "CONFIG SET min-replicas-to-ack 1").contains("requires the WAL"));
            assertEquals(OK, call(client, "SET k v"));
        }
    }

    @Test
    void releasesHeldRepliesWhenLoweredAndDropsThemOnDemotion() throws IOException {
        try (SynchronousPair pair = new SynchronousPair("--appendfsync", "always");
                RunningServer other = RunningServer.inMemory()) {
            pair.stall();
            RawClient released = pair.held("SET k v");
            assertEquals(OK, call(pair.admin, "CONFIG SET min-replicas-to-ack 0"));
            assertEquals(OK, released.reply());

            pair.resume();
            call(pair.admin, "CONFIG SET min-replicas-to-ack 1");
            pair.awaitWritable();
            RawClient unaffected = pair.connect();
            assertEquals(OK, call(unaffected, "SET confirmed v"));
            pair.stall();
            RawClient writer = pair.held("SET k w");
            RawClient reader = pair.held("GET k");
            assertEquals(OK, call(pair.admin, "REPLICAOF 127.0.0.1 " + other.port()));
            assertEquals("", writer.readAll() + reader.readAll());
            assertEquals("+PONG\r\n", call(unaffected, "PING"));
        }
    }

    @Test
    void keepsAnIdleClientThroughRepeatedChangesOfHistory() throws IOException {
        try (SynchronousPair pair = new SynchronousPair()) {
            pair.stall();
            RawClient idle = pair.held("SET k v");
            pair.resume();
            assertEquals(OK, idle.reply());
            pair.stall();
            RawClient writer = pair.held("SET k w");
            EngineContext context = pair.primary.context();
            for (int i = 0; i < 2; i++) {
                context.exclusively(() -> context.keyspace(context.keyspace())); // as after a storage failure
            }
            assertEquals("", writer.readAll());
            assertEquals("+PONG\r\n", call(idle, "PING"));
        }
    }

    @Test
    void recordsNoCommittedOffsetWhileWritesArePaused() throws IOException {
        try (SynchronousPair pair = new SynchronousPair()) {
            pair.stall();
            RawClient writer = pair.held("SET k v");
            call(pair.admin, "CLIENT PAUSE " + LONG + " WRITE");
            List<Long> before = markers(pair);
            pair.resume();
            assertEquals(OK, writer.reply());
            call(pair.admin, "XREAD BLOCK 300 STREAMS absent $"); // lets several ticks pass
            assertEquals(before, markers(pair));
            call(pair.admin, "CLIENT UNPAUSE");
            Await.await("the marker is logged", () -> markers(pair).size() > before.size());
        }
    }

    @Test
    void holdsOnlyReadsOfTheTailAfterAPromotion() throws IOException {
        try (SynchronousPair pair = new SynchronousPair(WITHOUT_PINGS);
                RawClient promoted = pair.replica.connect();
                RawClient reader = pair.replica.connect()) {
            commitTailWithoutMarker(pair);

            assertEquals(OK, call(promoted, "REPLICAOF NO ONE"));
            send(reader, "GET tail");
            promoted.await("clients", "clients_waiting_for_replicas:1");
            assertEquals("$1\r\nv\r\n", call(promoted, "GET old"));
            assertEquals("-" + NOREPLICAS + "\r\n", call(promoted, "SET old w"));
            assertFalse(reader.isAnswered());
            call(pair.admin, "REPLICAOF 127.0.0.1 " + pair.replica.port());
            assertEquals("$1\r\nv\r\n", reader.reply());
        }
    }

    /** The promoted node is a replica while it fetches the marker, and a change of role abandons held replies. */
    @Test
    void disconnectsAReaderOfTheTailWhenThePromotedNodeFetchesMoreOfIt() throws IOException {
        try (SynchronousPair pair = new SynchronousPair(WITHOUT_PINGS);
                RawClient promoted = pair.replica.connect();
                RawClient reader = pair.replica.connect()) {
            commitTailWithoutMarker(pair);
            pair.stall();
            int before = markers(pair).size();
            call(pair.admin, "CLIENT UNPAUSE");
            Await.await("the marker is logged", () -> markers(pair).size() > before);

            assertEquals(OK, call(promoted, "REPLICAOF NO ONE"));
            send(reader, "GET tail");
            promoted.await("clients", "clients_waiting_for_replicas:1");
            call(pair.admin, "REPLICAOF 127.0.0.1 " + pair.replica.port());
            assertEquals("", reader.readAll());
            Await.awaitText(OK, () -> call(promoted, "SET old w"));
            assertEquals("$1\r\nv\r\n", call(promoted, "GET tail"));
        }
    }

    @ParameterizedTest
    @CsvSource({"SELECT 1; SET tail v, 1", "SWAPDB 1 2, 2"})
    void holdsReadsOfTheTailAfterARestart(String write, int held) throws IOException {
        try (SynchronousPair pair = new SynchronousPair()) {
            writeAndAwaitMarker(pair);
            pair.stall();
            pair.held("SET large " + "x".repeat(200_000)); // the marker is not in the part that is searched first
            pair.held(write);
            pair.primary.end();
            String directory = pair.primary.directory().toString();
            try (RunningServer restarted = RunningServer.start(
                            "--dir", directory, "--min-replicas-to-ack", "1", "--min-replicas-ack-timeout", LONG);
                    RawClient admin = restarted.connect();
                    RawClient ofOld = restarted.connect();
                    RawClient ofTail = restarted.connect()) {
                call(ofTail, "SELECT 1");
                send(ofTail, "GET tail");
                send(ofOld, "GET old");
                if (held == 1) {
                    assertEquals("$1\r\nv\r\n", ofOld.reply());
                }
                admin.await("clients", "clients_waiting_for_replicas:" + held);
                assertFalse(ofTail.isAnswered() || ofOld.isAnswered());
                call(admin, "CONFIG SET min-replicas-to-ack 0");
                assertTrue(ofTail.reply().startsWith("$"));
            }
        }
    }

    /** Returns the committed offsets that the primary has recorded in its WAL. */
    private static List<Long> markers(SynchronousPair pair) throws IOException {
        return Logged.lines(Logged.bytes(pair.primary)).stream()
                .filter(line -> line.matches("ping \\d+"))
                .map(line -> Long.parseLong(line.substring("ping ".length())))
                .toList();
    }

    /**
     * Commits the keys {@code old} and {@code tail}, of which the WAL records only the first as committed. The primary's
     * writes stay paused, so that both nodes end at the same offset.
     */
    private static void commitTailWithoutMarker(SynchronousPair pair) throws IOException {
        writeAndAwaitMarker(pair);
        pair.stall();
        RawClient writer = pair.held("SET tail v");
        call(pair.admin, "CLIENT PAUSE " + LONG + " WRITE");
        pair.resume();
        assertEquals(OK, writer.reply());
        long end = pair.primary.context().keyspace().end();
        Await.await(
                "the replica has the whole WAL",
                () -> pair.replica.context().keyspace().end() == end);
    }

    /** Sets the key {@code old}, and waits until the WAL records that the write is committed. */
    private static void writeAndAwaitMarker(SynchronousPair pair) throws IOException {
        String write = "MSET old v padding " + "x".repeat(1000);
        long before = pair.primary.context().keyspace().end();
        assertEquals(OK, call(pair.admin, write));
        long within = before + write.length(); // the logged form is longer, and no PING is this long
        Await.await("the marker is logged", () -> markers(pair).stream().anyMatch(offset -> offset >= within));
    }
}
