package io.cairn.server.cluster.client;

import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.batch.BatchNeeds;
import io.cairn.server.differential.Peer;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.server.FixedCluster;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Checks that a cluster node routes requests exactly as Redis does. The Redis node is part of a two-node cluster, and
 * the Cairn node is given the same topology.
 */
final class RoutingIT {
    private static final int HALF = 8192;

    private static Peer peer;
    private static Peer other;
    private static String otherId;
    private static RunningServer ours;
    private static FixedCluster cluster;

    @BeforeAll
    static void start() throws IOException {
        peer = node();
        other = node();
        cluster = new FixedCluster();
        ours = RunningServer.inCluster(slots -> cluster, "--engine", "memory", "--wal", "no");
        try (RawClient one = new RawClient(peer.port());
                RawClient two = new RawClient(other.port())) {
            otherId = two.call("CLUSTER", "MYID").substring(5, 45);
            one.call("CLUSTER", "ADDSLOTSRANGE", "0", String.valueOf(HALF - 1));
            two.call("CLUSTER", "ADDSLOTSRANGE", String.valueOf(HALF), "16383");
            one.call("CLUSTER", "MEET", "127.0.0.1", String.valueOf(other.port()), busPort(two));
            awaitOk(one);
            awaitOk(two);
        }
        cluster.know(otherId, other.port());
        cluster.own(0, HALF - 1, FixedCluster.OWN_ID);
        cluster.own(HALF, 16383, otherId);
    }

    private static Peer node() throws IOException {
        String busPort = String.valueOf(FreePort.find());
        return Peer.start("--cluster-enabled", "yes", "--cluster-port", busPort, "--cluster-node-timeout", "600000");
    }

    private static String busPort(RawClient node) throws IOException {
        String line = node.call("CLUSTER", "NODES");
        int at = line.indexOf('@');
        return line.substring(at + 1, line.indexOf(' ', at));
    }

    private static void awaitOk(RawClient node) throws IOException {
        awaitText("cluster_state:ok", () -> node.call("CLUSTER", "INFO"));
    }

    @AfterAll
    static void stop() throws IOException {
        if (ours != null) {
            ours.close();
        }
        if (peer != null) {
            peer.close();
            other.close();
        }
    }

    /** Each line is a request on the same connection; words in quotes may have spaces. */
    private static void assertSame(String lines) throws IOException {
        assertSame(ours, peer, "flushall\n" + lines);
    }

    private static void assertSame(RunningServer server, Peer node, String lines) throws IOException {
        try (RawClient one = server.connect();
                RawClient real = new RawClient(node.port())) {
            List<String> mine = new ArrayList<>();
            List<String> theirs = new ArrayList<>();
            for (String line : lines.lines().toList()) {
                one.send(line + "\r\n");
                real.send(line + "\r\n");
                String expected = real.reply();
                String reply = one.reply();
                if (!reply.equals(expected)) {
                    mine.add(line + " -> " + reply);
                    theirs.add(line + " -> " + expected);
                }
            }
            assertEquals(String.join("\n", theirs), String.join("\n", mine));
        }
    }

    private static int slot(String key) {
        return KeySlot.of(key.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void redirectsClientsToTheSlotOwner() throws IOException {
        assertTrue(slot("b") < HALF && slot("f") < HALF && slot("a") >= HALF, "b and f are here, a is not");
        assertSame("""
                set b 1
                get b
                get a
                set a 1
                mget b {b}c
                mget b f
                mget a b
                mset b 1 {b}c 2
                del b a
                incr a
                incr b
                getset
                foo a
                select 1
                select 0
                select 99
                select a
                swapdb 0 1
                move b 1
                move a 1
                copy b {b}d db 1
                copy b {b}d db 0
                copy b {b}d
                copy b a
                sort b by x*
                sort b by nosort get x
                sort_ro b by {b}x* get #
                rpush {b}list 1 2
                mset {b}w1 9 {b}w2 8
                sort {b}list by {b}w* get # get {b}w* store {b}sorted
                lrange {b}sorted 0 -1
                sort {b}list by {a}w*
                sort {b}list get *{b}
                del {b}list {b}w1 {b}w2 {b}sorted
                rename b a
                rename b f
                object encoding a
                object encoding b
                object encoding
                xread streams a 0
                xread count 1 streams b 0
                blpop a 1
                blpop b f 1
                zunionstore b 2 f {b}c
                zunion 2 b {b}c
                dbsize
                asking
                get a
                readonly
                get a
                readwrite
                get a
                replicaof no one
                slaveof 127.0.0.1 1
                """);
    }

    @Test
    void transactionsAreLimitedToOneSlot() throws IOException {
        assertSame("""
                multi
                set b 1
                get b
                exec
                multi
                get b
                get f
                exec
                get b
                multi
                get a
                get b
                exec
                get b
                multi
                ping
                exec
                exec
                multi
                mget b f
                discard
                watch b
                watch a
                watch b f
                unwatch
                """);
    }

    @Test
    void scriptsAccessOnlyLocalSlots() throws IOException {
        assertSame("""
                set b 1
                eval "return redis.call('get', KEYS[1])" 1 b
                eval "return redis.call('get', KEYS[1])" 1 a
                eval "return redis.call('get', KEYS[1])" 2 b f
                eval "return redis.call('get', 'b')" 0
                eval "return redis.pcall('get', 'a')" 0
                eval "return {redis.call('get', 'b'), redis.call('get', 'f')}" 0
                eval "return {redis.call('get', 'b'), redis.call('get', 'f')}" 1 b
                eval "#!lua\\nreturn redis.call('get', 'b')" 0
                eval "#!lua\\nreturn {redis.call('get', 'b'), redis.pcall('get', 'f')}" 0
                eval "#!lua\\nreturn redis.pcall('get', 'f')" 1 b
                eval "#!lua flags=allow-cross-slot-keys\\nreturn {redis.call('get', 'b'), redis.call('get', 'f')}" 0
                eval "#!lua flags=no-cluster\\nreturn 1" 0
                eval "return redis.pcall('cluster', 'keyslot', 'b')" 0
                """);
    }

    @Test
    void aReplicaRunsScriptsThatDoNotWrite() throws IOException {
        FixedCluster seen = new FixedCluster();
        try (Peer real = node();
                RawClient client = new RawClient(real.port());
                RawClient primary = new RawClient(other.port());
                RunningServer mine = RunningServer.inCluster(slots -> seen, "--engine", "memory", "--wal", "no")) {
            client.call("CLUSTER", "MEET", "127.0.0.1", String.valueOf(other.port()), busPort(primary));
            awaitOk(client);
            assertEquals("+OK\r\n", client.call("CLUSTER", "REPLICATE", otherId));
            seen.know(otherId, other.port());
            seen.own(0, 16383, otherId);
            seen.follow(otherId);
            String writes = "#!lua\\nreturn 1";
            String reads = "#!lua flags=no-writes\\nreturn redis.call('get', KEYS[1])";
            String silent = "return redis.call('get', KEYS[1])";
            StringBuilder lines = new StringBuilder("get a\nreadonly\nget a\nset a 1\n");
            for (String script : List.of(writes, reads, silent)) {
                String digest = client.call("SCRIPT", "LOAD", script.replace("\\n", "\n"))
                        .substring(5, 45);
                lines.append("eval \"" + script + "\" 1 a\n");
                lines.append("script load \"" + script + "\"\n");
                lines.append("evalsha " + digest + " 1 a\n");
            }
            lines.append("evalsha " + "0".repeat(40) + " 1 a\nfcall missing 1 a\nreadwrite\nget a\n");
            assertSame(mine, real, lines.toString());
        }
    }

    @Test
    void routesMigratingAndImportingSlotsAsRedisDoes() throws IOException {
        int leaving = slot("b");
        int coming = slot("a");
        try (RawClient real = new RawClient(peer.port())) {
            real.call("FLUSHALL");
            real.call("CLUSTER", "SETSLOT", String.valueOf(leaving), "MIGRATING", otherId);
            real.call("CLUSTER", "SETSLOT", String.valueOf(coming), "IMPORTING", otherId);
            cluster.migrate(leaving, otherId);
            cluster.importFrom(coming, otherId);
            assertSame("""
                    get b
                    set b 1
                    watch b
                    watch b {b}c
                    unwatch
                    mget b {b}c
                    asking
                    set b 1
                    get a
                    asking
                    get a
                    asking
                    set a 1
                    get a
                    asking
                    get a
                    asking
                    mget a {a}b
                    asking
                    mget a a
                    asking
                    mset a 1 {a}b 2
                    asking
                    multi
                    get a
                    set a 2
                    exec
                    get a
                    multi
                    get b
                    exec
                    multi
                    get a
                    exec
                    migrate 127.0.0.1 1 b 0 100
                    migrate 127.0.0.1 1 "" 0 100 keys b {b}c
                    asking
                    asking
                    ping
                    get a
                    blpop b 1
                    asking
                    eval "return redis.call('get', KEYS[1])" 1 a
                    restore-asking a 0 x
                    """);
        } finally {
            try (RawClient real = new RawClient(peer.port())) {
                real.call("CLUSTER", "SETSLOT", String.valueOf(leaving), "STABLE");
                real.call("CLUSTER", "SETSLOT", String.valueOf(coming), "STABLE");
            }
            cluster.stabilize(leaving);
            cluster.stabilize(coming);
        }
    }

    /** What it writes would be left behind. */
    @Test
    void setslotMigratingWaitsForRunningScripts() throws IOException {
        int slot = slot("b");
        try (RawClient running = ours.connect();
                RawClient client = ours.connect()) {
            begin(running, client, """
                    while not redis.call('CLUSTER', 'NODES'):find('->-', 1, true) do end
                    return redis.call('SET', keys[1], '1')""");
            assertEquals("+OK\r\n", client.call("CLUSTER", "SETSLOT", String.valueOf(slot), "MIGRATING", otherId));
            assertEquals(":1\r\n", client.call("CLUSTER", "COUNTKEYSINSLOT", String.valueOf(slot)));
            assertEquals("+OK\r\n", running.reply());
            client.call("CONFIG", "SET", "busy-reply-threshold", "5000");
        } finally {
            cluster.stabilize(slot);
        }
    }

    /** Clients were sent to its new owner meanwhile, and would miss here what they wrote there. */
    @Test
    void slotStaysMigratingIfALongScriptMakesSetslotBusy() throws IOException {
        int slot = slot("b");
        String[] leave = {"CLUSTER", "SETSLOT", String.valueOf(slot), "MIGRATING", otherId};
        try (RawClient running = ours.connect();
                RawClient client = ours.connect()) {
            begin(running, client, "while true do end");
            assertEquals("-BUSY ", client.call(leave).substring(0, 6));
            assertEquals("-ASK ", client.call("GET", "{b}").substring(0, 5));
            assertEquals("+OK\r\n", client.call("FUNCTION", "KILL"));
            assertEquals("-ERR ", running.reply().substring(0, 5));
            assertEquals("+OK\r\n", client.call(leave));
            client.call("CONFIG", "SET", "busy-reply-threshold", "5000");
        } finally {
            cluster.stabilize(slot);
        }
    }

    /** Has a function of that text run, which is given the key b. */
    private static void begin(RawClient running, RawClient client, String text) throws IOException {
        client.call("FLUSHALL");
        client.call("CONFIG", "SET", "busy-reply-threshold", "0"); // then any script counts as busy
        String library = "#!lua name=slow\nredis.register_function('late', function(keys) " + text + " end)";
        assertEquals("$4\r\nslow\r\n", client.call("FUNCTION", "LOAD", "REPLACE", library));
        // With so many arguments it never begins on an event loop, from where it would come here to begin anew.
        String[] late = Arrays.copyOf(new String[] {"FCALL", "late", "1", "b"}, BatchNeeds.ROWS_ON_LOOP_MAX + 1);
        Arrays.fill(late, 4, late.length, "");
        running.send(RawClient.request(late));
        while (!client.call("FUNCTION", "STATS").contains("duration_ms")) {
            assertFalse(running.isAnswered());
        }
    }

    /** It is held up, and comes again. */
    @Test
    void askingAppliesToAPostponedRequest() throws IOException {
        int coming = slot("a");
        cluster.importFrom(coming, otherId);
        try (RawClient client = ours.connect()) {
            assertEquals("+OK\r\n", client.call("CLIENT", "PAUSE", "300", "WRITE"));
            client.call("ASKING");
            assertEquals("+OK\r\n", client.call("SET", "a", "1"));
            assertTrue(client.call("GET", "a").startsWith("-MOVED"), "only for that one");
        } finally {
            cluster.stabilize(coming);
        }
    }

    /** It is tried, and comes again when there is room for its reply. */
    @Test
    void askingAppliesToARequestWithALargeReply() throws IOException {
        int coming = slot("a");
        cluster.importFrom(coming, otherId);
        try (RawClient client = ours.connect()) {
            for (int i = 1; i <= 40; i++) {
                client.call("ASKING");
                assertEquals(":" + i + "\r\n", client.call("RPUSH", "a", "x".repeat(500_000)));
            }
            client.call("ASKING");
            assertTrue(client.call("LRANGE", "a", "0", "-1").startsWith("*40\r\n"));
            client.call("ASKING");
            assertEquals(":1\r\n", client.call("DEL", "a"));
        } finally {
            cluster.stabilize(coming);
        }
    }

    @Test
    void localKeyIsServedUntilItHasMigrated() throws IOException {
        int slot = slot("b");
        try (RawClient client = ours.connect()) {
            client.call("FLUSHALL");
            client.call("MSET", "b", "1", "{b}c", "2");
            cluster.migrate(slot, otherId);
            assertEquals("$1\r\n1\r\n", client.call("GET", "b"));
            assertEquals("*2\r\n$1\r\n1\r\n$1\r\n2\r\n", client.call("MGET", "b", "{b}c"));
            client.call("DEL", "b");
            assertFalse(cluster.areMigrationsPersisted(), "nothing can be elsewhere yet");
            assertEquals("-ASK " + slot + " 127.0.0.1:" + other.port() + "\r\n", client.call("GET", "b"));
            assertTrue(cluster.areMigrationsPersisted(), "after a crash it would still ask there");
            assertTrue(client.call("MGET", "b", "{b}c").startsWith("-TRYAGAIN "));
        } finally {
            cluster.stabilize(slot);
        }
    }

    @Test
    void shardChannelsHaveSlots() throws IOException {
        assertSame("""
                ssubscribe a
                spublish a x
                spublish b x
                sunsubscribe a
                ssubscribe b f
                ssubscribe b
                """);
    }

    @Test
    void blockedClientIsRedirectedWhenItsSlotMoves() throws IOException {
        int slot = slot("b");
        try (RawClient waiting = ours.connect();
                RawClient listening = ours.connect()) {
            listening.call("FLUSHALL");
            assertTrue(listening.call("SSUBSCRIBE", "b").contains("ssubscribe"));
            waiting.send(RawClient.request("BLPOP", "b", "0"));
            waiting.send(RawClient.request("PING"));
            try (RawClient client = ours.connect()) {
                client.await("clients", "blocked_clients:1");
            }
            assertFalse(waiting.isAnswered());
            cluster.assign(slot, otherId);
            assertEquals("-MOVED " + slot + " 127.0.0.1:" + other.port() + "\r\n", waiting.reply());
            assertEquals("+PONG\r\n", waiting.reply());
            assertEquals("*3\r\n$12\r\nsunsubscribe\r\n$1\r\nb\r\n:0\r\n", listening.reply());
            assertEquals("+PONG\r\n", listening.call("PING"));
        } finally {
            cluster.assign(slot, FixedCluster.OWN_ID);
        }
    }

    @Test
    void keysOfSlotsAreCountedAndListed() throws IOException {
        int slot = slot("b");
        assertSame("""
                set b 1
                mset {b}1 1 {b}2 2
                cluster countkeysinslot %1$d
                cluster getkeysinslot %1$d 0
                cluster countkeysinslot 16384
                cluster countkeysinslot x
                cluster getkeysinslot %1$d -1
                cluster getkeysinslot 16384 1
                cluster keyslot {b}2
                cluster keyslot
                cluster foo
                cluster
                cluster addslots x
                cluster addslots 16384
                cluster addslotsrange 5 3
                cluster addslotsrange 5
                cluster addslotsrange 5 6 7
                cluster flushslots
                cluster set-config-epoch -1
                cluster set-config-epoch x
                cluster meet a b
                cluster meet nonsense 7000
                cluster meet localhost 7000
                cluster meet 999.1.1.1 7000
                cluster meet 127.1 7000
                cluster meet 01.2.3.4 7000
                cluster meet ::1%%lo 7000
                cluster meet [::1] 7000
                cluster meet 127.0.0.1 0
                cluster meet 127.0.0.1 70000
                cluster meet 127.0.0.1 7000 x
                cluster replicas x
                cluster count-failure-reports x
                cluster failover x
                cluster failover force x
                cluster reset x
                cluster reset soft x
                cluster setslot
                cluster setslot 1
                cluster setslot x stable
                cluster setslot 1 x
                cluster setslot 1 stable x
                cluster setslot 1 node
                info cluster
                """.formatted(slot));
    }

    @Test
    void publishedMessagesAreForwardedToOtherNodes() throws IOException {
        try (RawClient client = ours.connect()) {
            assertEquals(":0\r\n", client.call("PUBLISH", "news", "x"));
            assertEquals(":0\r\n", client.call("SPUBLISH", "b", "x"));
            assertTrue(cluster.published().containsAll(List.of("news", "shard b")));
        }
    }
}
