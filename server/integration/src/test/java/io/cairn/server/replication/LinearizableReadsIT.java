package io.cairn.server.replication;

import static io.cairn.server.replication.SynchronousPair.LONG;
import static io.cairn.server.replication.SynchronousPair.OK;
import static io.cairn.server.replication.SynchronousPair.call;
import static io.cairn.server.replication.SynchronousPair.send;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.TestClock;
import io.cairn.testing.peer.Await;
import io.cairn.testing.server.FixedCluster;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** With {@code linearizable-reads}, every reply that depends on data waits until a replica has confirmed the primary. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class LinearizableReadsIT {
    private static final String[] ON = {"--linearizable-reads", "yes", "--min-replicas-to-ack", "1"};
    private static final String VALUE = "$1\r\nv\r\n";
    private static final String LIBRARY =
            "#!lua name=lib\nredis.register_function{function_name='f', callback=function() return 7 end, flags={'no-writes'}}";

    private final SynchronousPair pair = new SynchronousPair(ON);

    LinearizableReadsIT() throws IOException {
        pair.admin.call("FUNCTION", "LOAD", LIBRARY);
        assertEquals(OK, call(pair.admin, "XADD s 1 f v; SET k v"));
    }

    @AfterEach
    void reset() throws IOException {
        pair.closeClients();
        pair.resume();
        assertEquals(OK, call(pair.admin, "CONFIG SET min-replicas-ack-timeout " + LONG + " linearizable-reads yes"));
    }

    @AfterAll
    void stop() throws IOException {
        pair.close();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            GET k                                   | $1
            GET absent                              | $-1
            MGET k absent                           | *2
            TTL k                                   | :-1
            LLEN k                                  | -WRONGTYPE
            DBSIZE                                  | :
            SCAN 0                                  | *2
            KEYS k                                  | *1
            SELECT 5; RANDOMKEY                     | $-1
            EVAL_RO return(redis.call('get','k')) 0 | $1
            EVAL return(redis.call('get','k')) 0    | $1
            FCALL_RO f 0                            | :7
            FUNCTION LIST                           | *1
            MULTI; GET k; EXEC                      | *1
            MULTI; SETNX k w; EXEC                  | *1
            SET k w NX                              | $-1
            SET k w IFEQ other                      | $-1
            DEL absent                              | :0
            LPOP absent                             | $-1
            EXPIRE absent 1                         | :0
            SELECT 5; FLUSHDB                       | +OK
            SWAPDB 5 5                              | +OK
            XREAD BLOCK 0 STREAMS s 0               | *1
            XREAD BLOCK 1 STREAMS s $               | *-1
            BLPOP absent 0.001                      | *-1
            """)
    void holdsTheReplyUntilTheReplicaAnswers(String commands, String reply) throws IOException {
        pair.stall();
        RawClient client = pair.held(commands);
        Await.await("the command has ended", () -> pair.number("blocked_clients") == 0);
        assertFalse(client.isAnswered());
        pair.resume();
        String actual = client.reply();
        assertTrue(actual.startsWith(reply), actual);
    }

    /** Sentinel must be able to monitor and demote a primary that has no quorum. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "PING",
                "INFO everything",
                "ROLE",
                "PUBLISH __sentinel__:hello m",
                "SCRIPT KILL",
                "MULTI; CONFIG GET port; CLIENT KILL TYPE pubsub; EXEC"
            })
    void answersWhatDoesNotDependOnData(String commands) throws IOException {
        pair.stall();
        assertFalse(call(pair.connect(), commands).isEmpty());
        assertEquals(0, pair.number("clients_waiting_for_replicas"));
    }

    @Test
    void aPipelineSharesOneProbeThatIsNotInTheWal() throws IOException {
        try (SynchronousPair idle =
                new SynchronousPair("--linearizable-reads", "yes", "--repl-ping-replica-period", LONG)) {
            RawClient client = idle.connect();
            long probes = idle.number("read_probes_sent");
            long offset = idle.number("master_repl_offset");
            for (int i = 0; i < 100; i++) {
                send(client, "GET a; GET b; GET c; GET d");
                assertEquals("$-1\r\n".repeat(4), client.reply() + client.reply() + client.reply() + client.reply());
            }
            long sent = idle.number("read_probes_sent") - probes;
            assertTrue(sent >= 100 && sent < 200, "probes: " + sent);
            assertTrue(idle.number("master_repl_offset") - offset < 100, "only a PING may have been logged");
        }
    }

    @Test
    void anEarlierProbeDoesNotReleaseALaterRead() throws IOException {
        assertEquals(VALUE, call(pair.admin, "GET k"));
        pair.stall();
        long waits = pair.number("read_probe_waits");
        List<RawClient> readers = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            readers.add(pair.held("GET k"));
        }
        pair.resume();
        for (RawClient reader : readers) {
            assertEquals(VALUE, reader.reply());
        }
        assertEquals(waits + 10, pair.number("read_probe_waits"));
    }

    @Test
    void writesNeedNoProbe() throws IOException {
        long probes = pair.number("read_probes_sent");
        assertEquals(OK, call(pair.admin, "INCR counter; DEL counter; SET k v"));
        assertEquals(probes, pair.number("read_probes_sent"));
    }

    @Test
    void aProbeWaitsForTheEndOfALargeWrite() throws IOException {
        RawClient writer = pair.connect();
        writer.send(RawClient.request("SET", "large", "x".repeat(4 << 20)));
        while (!writer.isAnswered()) {
            assertEquals(VALUE, call(pair.admin, "GET k"));
        }
        assertEquals(OK, writer.reply());
        assertEquals(":1\r\n", call(pair.admin, "DEL large"));
        assertEquals(1, pair.number("sync_full") + pair.number("sync_partial_ok"), "the link was never closed");
    }

    @Test
    void closesTheConnectionAfterTheTimeout() throws IOException {
        long reads = pair.number("read_probe_disconnections");
        long writes = pair.number("replica_ack_disconnections");
        pair.stall();
        RawClient reader = pair.held("GET k");
        RawClient blocked = pair.held("BLPOP absent 0");
        call(pair.admin, "CONFIG SET min-replicas-ack-timeout 1");
        assertEquals("", reader.readAll() + blocked.readAll());
        assertEquals(reads + 2, pair.number("read_probe_disconnections"));
        assertEquals(writes, pair.number("replica_ack_disconnections"));
    }

    @Test
    void turningItOffReleasesReadsAndSendsNoProbes() throws IOException {
        pair.stall();
        RawClient reader = pair.held("GET k");
        assertEquals(1, pair.number("linearizable_reads"));
        assertEquals(OK, call(pair.admin, "CONFIG SET linearizable-reads no"));
        assertEquals(VALUE, reader.reply());
        assertEquals(0, pair.number("linearizable_reads"));
        pair.resume();
        assertEquals(OK, call(pair.admin, "SET k v")); // the feed has sent everything before it
        long probes = pair.number("read_probes_sent");
        pair.stall();
        assertEquals(VALUE, call(reader, "GET k"));
        assertEquals(probes, pair.number("read_probes_sent"));
    }

    @Test
    void aReplicaServesDataOnlyAfterReadonly() throws IOException {
        try (RawClient client = pair.replica.connect()) {
            for (String commands : List.of("GET k", "DBSIZE", "EVAL return(1) 0", "READONLY; READWRITE; GET k")) {
                assertTrue(call(client, commands).startsWith("-READONLY You can't read"), commands);
            }
            assertTrue(call(client, "MULTI; GET k; EXEC").contains("READONLY You can't read"));
            assertEquals("+PONG\r\n", call(client, "PING"));
            Await.awaitText(VALUE, () -> call(client, "READONLY; GET k"));
        }
    }

    @Test
    void aReplacedPrimaryNeverAnswers() throws IOException {
        try (SynchronousPair own = new SynchronousPair(ON);
                RawClient successor = own.replica.connect()) {
            assertEquals(OK, call(successor, "REPLICAOF NO ONE"));
            RawClient reader = own.held("GET probe");
            own.admin.await("replication", "quorum_holds_reads:1");
            assertEquals(OK, call(own.admin, "REPLICAOF 127.0.0.1 " + own.replica.port()));
            assertEquals("", reader.readAll());
            Await.awaitText(OK, () -> call(successor, "SET probe 2"));
            assertEquals("$1\r\n2\r\n", call(successor, "GET probe"));
        }
    }

    @Test
    void hasNoEffectOnceNoReplicasAreRequired() throws IOException {
        try (SynchronousPair own = new SynchronousPair(ON)) {
            own.stall();
            RawClient reader = own.held("GET probe");
            assertEquals(OK, call(own.admin, "CONFIG SET min-replicas-to-ack 0"));
            assertEquals("$1\r\n1\r\n", reader.reply());
            assertEquals("$1\r\n1\r\n", call(reader, "GET probe"));
        }
    }

    @Test
    void anExpiredKeyReappearsAfterAClockStepOnlyUntilItIsDeleted() throws IOException {
        TestClock clock = TestClock.running();
        try (RunningServer primary = RunningServer.start(clock, ON);
                RunningServer replica = RunningServer.start("--replicaof", "127.0.0.1", "" + primary.port());
                RawClient client = primary.connect()) {
            assertEquals(
                    OK, call(client, "CONFIG SET min-replicas-ack-timeout " + LONG + " min-replicas-max-lag " + LONG));
            assertEquals(OK, call(client, "DEBUG SET-ACTIVE-EXPIRE 0"));
            Await.awaitText(OK, () -> call(client, "SET k v EX 100000"));
            long pastExpiry = 200_000_000;
            clock.stepWall(pastExpiry);
            assertEquals("$-1\r\n", call(client, "GET k"));
            clock.stepWall(-pastExpiry);
            assertEquals(VALUE, call(client, "GET k"));
            clock.stepWall(pastExpiry);
            assertEquals("$-1\r\n", call(client, "SET k w XX"));
            clock.stepWall(-pastExpiry);
            assertEquals("$-1\r\n", call(client, "GET k"), "the deletion is logged on " + replica.port());
        }
    }

    @Test
    void aClusterNodeWithoutSlotsNeedsNoReplica() throws IOException {
        try (RunningServer node = RunningServer.clusterNode(ON);
                RawClient client = node.connect()) {
            assertEquals(":0\r\n", call(client, "DBSIZE"));
            assertEquals("*0\r\n", call(client, "FUNCTION LIST"));
        }
    }

    @Test
    void aReadWaitsWhileItsSlotIsHandedOver() throws IOException {
        String target = "b".repeat(40);
        FixedCluster cluster = new FixedCluster();
        cluster.own(0, 16_383, FixedCluster.OWN_ID);
        try (RunningServer node = RunningServer.inCluster(data -> cluster, ON);
                RawClient admin = node.connect();
                RawClient reader = node.connect()) {
            cluster.know(target, pair.primary.port());
            BitSet slots = new BitSet();
            slots.set(3300);
            cluster.beginHandover(slots, target);
            send(reader, "GET b");
            Await.awaitText("cmd=get", () -> call(admin, "CLIENT LIST"));
            cluster.own(3300, 3300, target);
            cluster.cancelHandover(slots);
            assertTrue(reader.reply().startsWith("-MOVED 3300"));
        }
    }
}
