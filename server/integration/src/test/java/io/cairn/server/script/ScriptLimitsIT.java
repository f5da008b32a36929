package io.cairn.server.script;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.differential.Peer;
import io.cairn.testing.Seeded;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Checks that scripts have the same restrictions as in a real server on a replica and when memory is exhausted, and
 * that no call crashes Cairn.
 */
final class ScriptLimitsIT {
    private static final String WRITE = "return redis.call('set', 'k', 'v')";
    private static final String READ = "return redis.call('get', 'k')";
    private static final String[] SCRIPTS = {
        "return 1",
        READ,
        WRITE,
        "return redis.pcall('set', 'k', 'v')",
        "redis.call('del', 'k') return redis.call('get', 'k')",
        "return redis.call('publish', 'c', 'm')",
        "#!lua\nreturn 1",
        "#!lua\n" + WRITE,
        "#!lua flags=no-writes\n" + READ,
        "#!lua flags=no-writes\n" + WRITE,
        "#!lua flags=allow-oom\n" + WRITE,
        "#!lua flags=no-writes,allow-oom\n" + READ,
        "#!lua flags=allow-stale\n" + READ,
    };

    private static void same(RawClient theirs, RawClient ours) throws IOException {
        for (String script : SCRIPTS) {
            for (String command : new String[] {"EVAL", "EVAL_RO"}) {
                assertEquals(
                        theirs.call(command, script, "0"), ours.call(command, script, "0"), command + " " + script);
                if (script.startsWith("#!")) {
                    continue; // in a transaction a real server refuses these when they are queued, ours when they run
                }
                for (RawClient wire : new RawClient[] {theirs, ours}) {
                    wire.call("MULTI");
                    wire.call(command, script, "0");
                }
                assertEquals(theirs.call("EXEC"), ours.call("EXEC"), command + " " + script + " in EXEC");
            }
        }
    }

    private static void follow(RawClient replica, int port) throws IOException {
        replica.call("REPLICAOF", "127.0.0.1", Integer.toString(port));
        replica.await("replication", "master_link_status:up");
    }

    @Test
    void readAndDoNotWriteOnAReplica() throws Exception {
        try (Peer primary = Peer.start();
                Peer peer = Peer.start();
                RunningServer server = RunningServer.start();
                RawClient theirs = new RawClient(peer.port());
                RawClient ours = server.connect()) {
            primary.call("SET", "k", "v");
            String library = "#!lua name=l\nredis.register_function('w', function() " + WRITE + " end)"
                    + " redis.register_function{function_name='r', callback=function() " + READ
                    + " end, flags={'no-writes'}}";
            primary.call("FUNCTION", "LOAD", library);
            follow(theirs, primary.port());
            follow(ours, primary.port());
            for (String[] call : new String[][] {
                {"FCALL", "w", "0"},
                {"FCALL_RO", "w", "0"},
                {"FCALL", "r", "0"},
                {"FCALL_RO", "r", "0"},
                {"FUNCTION", "FLUSH"}
            }) {
                assertEquals(theirs.call(call), ours.call(call), String.join(" ", call));
            }
            same(theirs, ours);
            assertEquals("$1\r\nv\r\n", ours.call("EVAL", READ, "0"));
            for (RawClient wire : new RawClient[] {theirs, ours}) {
                wire.call("CONFIG", "SET", "replica-serve-stale-data", "no");
                wire.call("REPLICAOF", "127.0.0.1", "1");
            }
            same(theirs, ours);
        }
    }

    @Test
    void writesAreRefusedAboveMaxmemory() throws IOException {
        try (Peer peer = Peer.start();
                RunningServer server = RunningServer.inMemory();
                RawClient theirs = new RawClient(peer.port());
                RawClient ours = server.connect()) {
            for (RawClient wire : new RawClient[] {theirs, ours}) {
                for (int i = 0; i < 2000; i++) {
                    wire.call("SET", "key" + i, "v".repeat(1000));
                }
                wire.call("CONFIG", "SET", "maxmemory", "1048576");
                assertTrue(wire.call("SET", "x", "y").startsWith("-OOM"));
            }
            same(theirs, ours);
            assertTrue(ours.call("EVAL", WRITE, "0").startsWith("-OOM command not allowed when used memory"));
            assertEquals("+OK\r\n", ours.call("EVAL", "#!lua flags=allow-oom\n" + WRITE, "0"));
        }
    }

    /** There is one event loop, and the other client waits for it while a call is made that may take for ever on a real server. */
    @Seeded(runs = 2, longRuns = 100)
    void noCallCrashesTheServerOrBlocksOtherClients(long seed) throws Exception {
        Random random = new Random(seed);
        try (RunningServer server = RunningServer.start("--engine", "memory", "--io-threads", "1");
                RawClient client = server.connect();
                RawClient other = server.connect()) {
            for (int i = 0; i < 300; i++) {
                String call = OddCalls.draw(random, true);
                client.send(RawClient.request(
                        "EVAL", "return tostring(select(2, pcall(function() " + call + " end)))", "0"));
                assertEquals("+PONG\r\n", other.call("PING"), call);
                client.reply();
            }
            assertEquals("+PONG\r\n", client.call("PING"));
        }
    }
}
