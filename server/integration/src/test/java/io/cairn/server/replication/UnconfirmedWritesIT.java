package io.cairn.server.replication;

import static io.cairn.server.replication.SynchronousPair.LONG;
import static io.cairn.server.replication.SynchronousPair.OK;
import static io.cairn.server.replication.SynchronousPair.call;
import static io.cairn.server.replication.SynchronousPair.send;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.peer.Await;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With {@code min-replicas-to-ack}, whatever reveals an unconfirmed write waits for it, and nothing else does. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class UnconfirmedWritesIT {
    private static final String LIBRARY = "#!lua name=lib\nredis.register_function('f', function() return 7 end)";

    private final SynchronousPair pair = new SynchronousPair();

    UnconfirmedWritesIT() throws IOException {}

    @AfterEach
    void reset() throws IOException {
        pair.closeClients();
        pair.resume();
        pair.admin.call("CONFIG", "SET", "min-replicas-ack-timeout", LONG, "notify-keyspace-events", "");
        assertEquals(OK, call(pair.admin, "FUNCTION FLUSH; SET probe 1; FLUSHALL"));
    }

    @AfterAll
    void stop() throws IOException {
        pair.close();
    }

    @ParameterizedTest(name = "{2} after {1}")
    @CsvSource(delimiter = '|', textBlock = """
            PING                  | SET k v                  | GET k                            | $1
            SET k v               | DEL k                    | GET k                            | $-1
            SET k v               | DEL k                    | DEL k                            | :0
            SET k v               | RENAME k l               | EXISTS other k                   | :1
            SET k v               | MOVE k 1                 | SELECT 1; TYPE k                 | +string
            SET k v               | EXPIRE k 100000          | PERSIST k                        | :1
            PING                  | SET k v                  | SETNX k w                        | :0
            PING                  | SET k v                  | LPUSH k a                        | -WRONGTYPE
            PING                  | SET k v                  | DUMP k                           | $
            PING                  | SET k v                  | SCAN 0                           | *2
            PING                  | SET k v                  | DBSIZE                           | :2
            PING                  | SET k v                  | KEYS k                           | *1
            PING                  | SET k v                  | RANDOMKEY                        | $
            PING                  | SET k v                  | MULTI; GET k; EXEC               | *1
            PING                  | SET k v                  | EVAL return(redis.call('get','k')) 0 | $1
            RPUSH l 1             | SET w1 v                 | SORT l GET w*                    | *1
            PING                  | EVAL redis.call('set','k','v') 0 | STRLEN k                 | :1
            PING                  | MULTI; SET k v; EXEC     | STRLEN k                         | :1
            SELECT 1; SET k v     | SELECT 1; FLUSHDB        | SELECT 1; GET k                  | $-1
            SELECT 1; SET k v     | SWAPDB 1 2               | SELECT 2; GET k                  | $1
            SELECT 1; SET k v     | SWAPDB 1 2               | SELECT 1; GET k                  | $-1
            SETRANGE k 200000 a   | SETRANGE k 100000 b      | GETRANGE k 100000 100000         | $1
            XADD s 1 f v; XGROUP CREATE s g 0 | XREADGROUP GROUP g c STREAMS s > | XPENDING s g | *4
            XADD s 1 f v; XGROUP CREATE s g 0; XREADGROUP GROUP g c STREAMS s > | XACK s g 1 | XACK s g 1 | :0
            """)
    void holdsAReadThatDependsOnAWrite(String before, String write, String read, String reply) throws IOException {
        call(pair.connect(), "SET other o; " + before);
        pair.stall();
        RawClient writer = pair.held(write);
        RawClient reader = pair.held(read);
        assertEquals("$1\r\no\r\n", call(pair.connect(), "GET other"));
        assertFalse(writer.isAnswered() || reader.isAnswered());
        pair.resume();
        assertFalse(writer.reply().startsWith("-"));
        String actual = reader.reply();
        assertTrue(actual.startsWith(reply), actual);
    }

    @Test
    void holdsARunOfPipelinedReadsThatEndsWithAnUnconfirmedKey() throws IOException {
        pair.stall();
        pair.held("SET k v");
        RawClient reader = pair.connect();
        send(reader, "GET other; GET other; GET k");
        pair.awaitWaiting(2);
        pair.resume();
        assertEquals("$-1\r\n$-1\r\n$1\r\nv\r\n", reader.exchange(""));
    }

    @Test
    void holdsAllReadsAfterFlushall() throws IOException {
        call(pair.admin, "SET k v");
        pair.stall();
        pair.held("FLUSHALL");
        RawClient reader = pair.held("GET k");
        RawClient second = pair.held("FLUSHALL");
        pair.resume();
        assertEquals("$-1\r\n" + OK, reader.reply() + second.reply());
    }

    @Test
    void answersEverythingElseWhileThousandsOfKeysAreUnconfirmed() throws IOException {
        // Each write may get a batch of its own, and a client stops when a few hundred batches hold its replies.
        int writes = 50;
        int keysPerWrite = 100;
        int keys = writes * keysPerWrite;
        assertEquals(OK, call(pair.admin, "FLUSHALL"));
        pair.stall();
        RawClient writer = pair.held("SET first v");
        for (int i = 0; i < writes; i++) {
            StringBuilder write = new StringBuilder("MSET");
            for (int k = 0; k < keysPerWrite; k++) {
                write.append(" written:").append(i * keysPerWrite + k).append(" v");
            }
            send(writer, write.toString());
        }
        Await.awaitText("keys=" + (keys + 1) + ",", () -> call(pair.admin, "INFO keyspace"));
        RawClient other = pair.connect();
        for (int i = 0; i < keys; i += 5) {
            assertEquals("$-1\r\n", call(other, "GET absent:" + i));
        }
        assertEquals("+PONG\r\n", call(other, "PING"));
        assertEquals(":0\r\n", call(other, "DEL absent"));
        assertEquals("*2\r\n+OK\r\n:0\r\n", call(other, "MULTI; CONFIG SET timeout 0; CLIENT KILL ID 999999; EXEC"));
        assertTrue(call(other, "INFO everything").contains("role:master"));
        RawClient subscriber = pair.connect();
        call(subscriber, "SUBSCRIBE hello");
        assertEquals(":1\r\n", call(other, "PUBLISH hello sentinel"));
        assertTrue(subscriber.reply().contains("sentinel"));
        assertFalse(writer.isAnswered());
        pair.resume();
        assertEquals(OK.repeat(writes + 1), writer.exchange(""));
    }

    @Test
    void keepsTheOrderOfAConnection() throws IOException {
        pair.stall();
        RawClient client = pair.held("INCR k");
        send(client, "PING; INCR k; ECHO a");
        client.sendsNoMore();
        pair.resume();
        assertEquals(":1\r\n+PONG\r\n:2\r\n$1\r\na\r\n", client.readAll());
    }

    @Test
    void holdsAnAbortedTransaction() throws IOException {
        RawClient watcher = pair.connect();
        call(watcher, "WATCH k; MULTI; PING");
        pair.stall();
        pair.held("SET k v");
        pair.held(watcher, "EXEC");
        pair.resume();
        assertEquals("*-1\r\n", watcher.reply());
    }

    @Test
    void holdsCallsOfAnUnconfirmedFunction() throws IOException {
        pair.stall();
        pair.connect().send(RawClient.request("FUNCTION", "LOAD", LIBRARY));
        pair.awaitWaiting(1);
        assertTrue(call(pair.connect(), "INFO memory").contains("number_of_functions:1"));
        RawClient caller = pair.held("FCALL f 0");
        RawClient lister = pair.held("FUNCTION LIST");
        pair.resume();
        assertEquals(":7\r\n", caller.reply());
        assertTrue(lister.reply().contains("lib"));
    }

    @ParameterizedTest
    @CsvSource({"BLPOP k 0, RPUSH k element", "XREAD BLOCK 0 STREAMS k $, XADD k * f element"})
    void holdsAWokenClient(String blocking, String write) throws IOException {
        RawClient blocked = pair.connect();
        send(blocked, blocking);
        pair.admin.await("clients", "blocked_clients:1");
        pair.stall();
        send(pair.connect(), write);
        pair.awaitWaiting(2);
        assertFalse(blocked.isAnswered());
        pair.resume();
        assertTrue(blocked.reply().contains("element"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            SUBSCRIBE __keyspace@0__:k             | SET k v                                               | set
            SUBSCRIBE c                            | MULTI; PUBLISH c text; SET k v; EXEC                  | text
            SUBSCRIBE c                            | SET k v; PUBLISH c text                               | text
            SUBSCRIBE c                            | EVAL redis.call('publish','c','text')redis.call('set','k','v') 0 | text
            HELLO 3; CLIENT TRACKING ON; GET k     | SET k v                                               | invalidate
            HELLO 3; CLIENT TRACKING ON BCAST      | SET k v                                               | invalidate
            """)
    void holdsAMessageThatRevealsAWrite(String subscription, String write, String message) throws IOException {
        call(pair.admin, "CONFIG SET notify-keyspace-events K$");
        List<RawClient> subscribers = new ArrayList<>();
        for (int loop = 0; loop < 2; loop++) {
            subscribers.add(pair.connect());
            call(subscribers.get(loop), subscription);
        }
        pair.stall();
        RawClient writer = pair.connect();
        send(writer, write);
        pair.awaitWaiting(3);
        for (RawClient subscriber : subscribers) {
            assertFalse(subscriber.isAnswered());
        }
        pair.resume();
        assertFalse(writer.exchange("").contains("(closed)"));
        for (RawClient subscriber : subscribers) {
            assertTrue(subscriber.reply().contains(message));
        }
    }

    @Test
    void holdsTheEventOfAnExpiredKey() throws IOException {
        call(pair.admin, "CONFIG SET notify-keyspace-events Ex; DEBUG SET-ACTIVE-EXPIRE 0; SET k v PX 1");
        RawClient subscriber = pair.connect();
        call(subscriber, "SUBSCRIBE __keyevent@0__:expired");
        pair.stall();
        call(pair.admin, "DEBUG SET-ACTIVE-EXPIRE 1");
        pair.awaitWaiting(1);
        assertFalse(subscriber.isAnswered());
        pair.resume();
        assertTrue(subscriber.reply().endsWith("\r\nk\r\n"));
    }

    @Test
    void migratesOnlyConfirmedValues() throws IOException {
        try (RunningServer target = RunningServer.inMemory();
                RawClient atTarget = target.connect()) {
            String migrate = "MIGRATE 127.0.0.1 " + target.port() + " k 0 ";
            pair.stall();
            pair.held("SET k v");
            RawClient impatient = pair.held(migrate + "200");
            assertEquals(":0\r\n", call(atTarget, "EXISTS k"));
            RawClient patient = pair.connect();
            send(patient, migrate + LONG);
            pair.resume();
            assertTrue(impatient.reply().startsWith("-IOERR"));
            assertEquals(OK, patient.reply());
            assertEquals(":1\r\n", call(atTarget, "EXISTS k"));
        }
    }

    @Test
    void closesTheConnectionAfterTheTimeout() throws IOException {
        long before = pair.number("replica_ack_disconnections");
        pair.stall();
        RawClient writer = pair.held("SET k v");
        RawClient reader = pair.held("GET k");
        send(writer, "PING");
        call(pair.admin, "CONFIG SET min-replicas-ack-timeout 1");
        assertEquals("", writer.readAll() + reader.readAll());
        assertEquals(before + 2, pair.number("replica_ack_disconnections"));
    }

    @Test
    void stopsRunningTheCommandsOfAClientWithManyHeldReplies() throws IOException {
        String value = "v".repeat(70_000);
        pair.stall();
        pair.held("SET k " + value);
        RawClient reader = pair.held("GET k");
        Await.await("the held reply is accounted for", () -> pair.number("clients_heap_held") >= 64 << 10);
        send(reader, "SET later v");
        for (int i = 0; i < 10; i++) {
            assertEquals("$-1\r\n", call(pair.connect(), "GET later"));
        }
        pair.resume();
        assertEquals("$70000\r\n" + value + "\r\n" + OK, reader.exchange(""));
    }

    @Test
    void forgetsTheRepliesOfADisconnectedClient() throws IOException {
        pair.stall();
        RawClient client = pair.connect();
        String id = call(client, "CLIENT ID").substring(1).strip();
        pair.held(client, "SET k v");
        assertEquals(":1\r\n", call(pair.admin, "CLIENT KILL ID " + id));
        pair.awaitWaiting(0);
        assertEquals("", client.readAll());
    }
}
