package io.cairn.server.script;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What happens to a script or transaction while other clients, or the server, act in the middle of it. */
final class IsolationIT {
    private static final Pattern DURATION = Pattern.compile("duration_ms\r\n:(\\d+)");
    private static final int OFF_THE_EVENT_LOOP_MILLIS = 50;

    /** Waits until the test subscribes to a channel, which involves no key. */
    private static final String PAUSE = " while redis.call('pubsub', 'numsub', 'go')[2] == 0 do end ";

    private static final String NOW = " local t = redis.call('time') local now = t[1] * 1000000 + t[2] ";

    private RunningServer server;
    private RawClient paused;
    private RawClient other;

    @BeforeEach
    void start() throws IOException {
        server = RunningServer.inMemory("--busy-reply-threshold", "600000");
        paused = server.connect();
        other = server.connect();
    }

    @AfterEach
    void stop() throws IOException {
        paused.close();
        other.close();
        server.close();
    }

    private void load(String body) throws IOException {
        String library = "#!lua name=l\nredis.register_function('f', function() " + body + " end)";
        assertEquals("$1\r\nl\r\n", other.call("FUNCTION", "LOAD", "REPLACE", library));
    }

    private void run(String body) throws IOException {
        load(body);
        paused.send(RawClient.request("FCALL", "f", "0"));
        awaitRunning();
    }

    private void awaitRunning() throws IOException {
        await("the function runs", () -> {
            Matcher duration = DURATION.matcher(other.call("FUNCTION", "STATS"));
            return duration.find() && Integer.parseInt(duration.group(1)) >= OFF_THE_EVENT_LOOP_MILLIS;
        });
    }

    private String resume() throws IOException {
        try (RawClient subscriber = server.connect()) {
            assertTrue(subscriber.call("SUBSCRIBE", "go").contains("subscribe"));
            return paused.reply();
        }
    }

    /** Sends a transaction, and reads the replies before that of EXEC. */
    private static void exec(RawClient wire, String... commands) throws IOException {
        assertEquals("+OK\r\n", wire.call("MULTI"));
        for (String command : commands) {
            assertEquals("+QUEUED\r\n", wire.call(command.split(" ")));
        }
        wire.send(RawClient.request("EXEC"));
    }

    @Test
    void aScriptThatReadsTheKeyspaceBlocksOnlyWritersAndMayRunLong() throws IOException {
        other.call("SET", "a", "1");
        run("redis.call('set', 'b', 1) local keys = #redis.call('keys', '*')" + PAUSE + "return keys");
        other.call("CONFIG", "SET", "busy-reply-threshold", "1");
        awaitText("-BUSY", () -> other.call("DEL", "none"));
        assertEquals("$1\r\n1\r\n", other.call("GET", "a"));
        assertEquals("*1\r\n$1\r\na\r\n", other.call("KEYS", "*"));
        assertEquals(":1\r\n", other.call("DBSIZE"));
        assertEquals(":2\r\n", resume());
        assertEquals("+OK\r\n", other.call("SET", "c", "1"));
    }

    @Test
    void aScriptThatHoldsAllKeysCanBeKilled() throws IOException {
        run("redis.call('set', 'b', 1) redis.call('dbsize')" + PAUSE);
        other.call("CONFIG", "SET", "busy-reply-threshold", "1");
        awaitText("+OK", () -> other.call("FUNCTION", "KILL"));
        assertTrue(paused.reply().startsWith("-ERR Script killed by user"));
        assertEquals(":0\r\n", other.call("DEL", "b"));
    }

    @Test
    void everyReadOfTheKeyspaceWaitsForAnUncommittedKey() throws IOException {
        run("redis.call('set', 'b', 1)" + PAUSE);
        other.call("CONFIG", "SET", "busy-reply-threshold", "1");
        awaitText("-BUSY", () -> other.call("DEL", "b"));
        for (String command : List.of("KEYS *", "SCAN 0", "DBSIZE", "RANDOMKEY", "INFO")) {
            String script = "return redis.call('" + command.replace(" ", "', '") + "')";
            assertTrue(other.call("EVAL_RO", script, "0").startsWith("-BUSY"), command);
            exec(other, command);
            assertTrue(other.reply().startsWith("-EXECABORT Transaction discarded because of: BUSY"), command);
        }
        assertTrue(
                other.call("EVAL", "return redis.call('info', 'server')", "0").contains("redis_version"));
        resume();
    }

    @Test
    void debugCommitsNoPartOfATransaction() throws IOException {
        exec(other, "INCR k", "DEBUG RELOAD", "DEBUG POPULATE 3", "DBSIZE");
        assertEquals(
                "*4\r\n:1\r\n+OK\r\n-ERR DEBUG POPULATE is not allowed inside a transaction\r\n:1\r\n", other.reply());
    }

    @Test
    void infoCountsTheKeysOfItsOwnTransaction() throws IOException {
        other.call("SET", "gone", "1", "EX", "1000");
        exec(other, "SET a 1", "SET b 1 EX 1000", "SET c 1 EX 1000", "DEL gone", "INFO keyspace");
        assertTrue(other.reply().contains("db0:keys=3,expires=2,"));
    }

    @Test
    void timeIsFrozenAndAgreesWithExpiry() throws IOException {
        run(NOW + "local first = now" + PAUSE + NOW
                + "redis.call('set', 'k', 1, 'px', 600000)"
                + " return {now - first, redis.call('pexpiretime', 'k') - math.floor(now / 1000)}");
        assertEquals("*2\r\n:0\r\n:600000\r\n", resume());
        exec(other, "TIME", "TIME");
        String times = other.reply().substring("*2\r\n".length());
        assertEquals(times.substring(0, times.length() / 2), times.substring(times.length() / 2));
    }

    @Test
    void timesInAnUndeclaredKeyDoNotDecrease() throws IOException {
        String push = "redis.call('rpush', 'times', now)";
        for (String body : List.of(NOW + PAUSE + push, PAUSE + "redis.call('llen', 'times')" + NOW + push)) {
            awaitText(":0", () -> other.call("PUBSUB", "NUMSUB", "go"));
            other.call("DEL", "times");
            run(body);
            other.call("EVAL", NOW + push, "0");
            resume();
            assertEquals(other.call("SORT", "times"), other.call("LRANGE", "times", "0", "-1"));
            assertEquals(":2\r\n", other.call("LLEN", "times"));
        }
    }

    @Test
    void aScriptThatHasWrittenIsNotStoppedHalfwayByALimit() throws IOException {
        other.call("SET", "filler", "1");
        run("redis.call('set', 'a', 1) while not redis.call('info', 'memory'):find('maxmemory:1%s') do end"
                + " return redis.call('set', 'b', 1)");
        other.call("CONFIG", "SET", "busy-reply-threshold", "1");
        awaitText("-BUSY", () -> other.call("DEL", "a"));
        assertEquals("+OK\r\n", other.call("CONFIG", "SET", "min-replicas-to-write", "1"));
        assertEquals("+OK\r\n", other.call("CONFIG", "SET", "maxmemory", "1"));
        assertEquals("+OK\r\n", paused.reply());
        assertEquals(":2\r\n", other.call("EXISTS", "a", "b"));
    }

    @Test
    void aRoleChangeRollsBackTheWholeTransactionOfAScript() throws IOException {
        try (ServerSocket primary = silentPrimary()) {
            load("redis.call('set', 'b', 1)" + PAUSE);
            exec(paused, "SET a 1", "FCALL f 0", "SET c 1");
            awaitRunning();
            other.call("REPLICAOF", "127.0.0.1", Integer.toString(primary.getLocalPort()));
            assertTrue(paused.reply().startsWith("-EXECABORT"));
            assertEquals(":0\r\n", other.call("DBSIZE"));
        }
    }

    @Test
    void aShutdownRollsBackTheWholeTransactionOfAScript() throws IOException {
        load("redis.call('set', 'b', 1)" + PAUSE);
        exec(paused, "SET a 1", "FCALL f 0", "SET c 1");
        awaitRunning();
        var state = server.context().keyspace().state();
        long offset = state.offset();
        server.end();
        assertEquals(offset, state.offset());
        assertEquals(0, state.keys(0));
    }

    @Test
    void anExclusiveScriptThatTimesOutRollsBackItsTransaction() throws IOException {
        load("redis.call('flushall')" + PAUSE);
        other.call("SET", "kept", "1");
        other.call("CONFIG", "SET", "busy-reply-threshold", "1");
        exec(paused, "SELECT 1", "SET a 1", "FCALL f 0", "SET c 1");
        assertTrue(paused.reply().startsWith("-EXECABORT"));
        assertEquals(":1\r\n", paused.call("EXISTS", "kept"));
        assertFalse(paused.call("INFO", "keyspace").contains("db1"));
    }

    @Test
    void aTransactionWithReplicaofCommitsItsWrites() throws IOException {
        try (ServerSocket primary = silentPrimary()) {
            String replicaOf = "REPLICAOF 127.0.0.1 " + primary.getLocalPort();
            exec(other, "SET a 1", replicaOf, "REPLICAOF NO ONE");
            assertEquals("*3\r\n+OK\r\n+OK\r\n+OK\r\n", other.reply());
            assertTrue(other.call("ROLE").contains("master"));
            exec(other, "SET b 1", replicaOf, "SET c 1");
            assertEquals("*3\r\n+OK\r\n+OK\r\n+OK\r\n", other.reply());
            assertTrue(other.call("SET", "d", "1").startsWith("-READONLY"));
            assertEquals(":3\r\n", other.call("DBSIZE"));
        }
    }

    private static ServerSocket silentPrimary() throws IOException {
        return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }
}
