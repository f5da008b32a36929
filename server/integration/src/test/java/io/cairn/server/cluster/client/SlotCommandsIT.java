package io.cairn.server.cluster.client;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.cluster.NodeFlag;
import io.cairn.server.cluster.Topology;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.ReplyComparison;
import io.cairn.testing.server.RunningServer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the slot commands that were added after Redis 7.0. */
final class SlotCommandsIT {
    private static final String KEYS = """
            set a 1
            set b 1
            mset {b}1 1 {b}2 2 {b}3 3
            """;

    private static final String STATS = """
            cluster slot-stats slotsrange 3299 3301
            cluster slot-stats slotsrange 5 1
            cluster slot-stats slotsrange 5 x
            cluster slot-stats slotsrange 5 16384
            cluster slot-stats slotsrange 5
            cluster slot-stats slotsrange 5 6 7
            cluster slot-stats foo 1 2
            cluster slot-stats orderby key-count limit 3
            cluster slot-stats orderby key-count asc limit 2
            cluster slot-stats orderby key-count desc limit 2
            cluster slot-stats orderby cpu-usec
            cluster slot-stats orderby nope
            cluster slot-stats orderby key-count limit 0
            cluster slot-stats orderby key-count limit x
            cluster slot-stats orderby key-count limit
            cluster slot-stats orderby key-count limit 1 limit 2
            cluster slot-stats orderby key-count desc asc
            cluster slot-stats orderby key-count foo
            """;

    private static final String OF_REDIS = """
            trimslots ranges 1 3300 3300
            trimslots ranges 0 1 2
            trimslots ranges 2 1 2
            trimslots foo 1 1 2
            trimslots ranges 1 7 2
            trimslots ranges 1 7 x
            cluster migration status all
            cluster migration status id x
            cluster migration status foo
            cluster migration status id
            cluster migration status all x
            cluster migration cancel all
            cluster migration cancel id x
            cluster migration import 1
            cluster migration import 1 2 3
            cluster migration foo bar
            """;

    private static final String OF_VALKEY = """
            cluster setslot 5 stable timeout 5
            cluster setslot 5 stable timeout x
            cluster setslot 5 stable timeout -1
            cluster setslot 5 stable timeout
            cluster setslot 5 node abc timeout 6
            cluster replicate no one
            cluster replicate no two
            cluster getslotmigrations
            cluster cancelslotmigrations
            cluster flushslot x
            cluster flushslot 5 x
            cluster flushslot 5 sync x
            clusterscan
            clusterscan x
            clusterscan 5
            clusterscan 0 foo
            clusterscan 0 slot x
            clusterscan 0 slot 16384
            clusterscan 0 slot 5 count 0
            clusterscan 0-{b}
            clusterscan 0-{b}-0 slot 5
            clusterscan 0-{b}-0 slot 3300 match *1
            clusterscan 0-{b}-0 slot 3300 match *1 type string
            clusterscan 0-{b}-0 slot 3300 type list
            command getkeys clusterscan 0-{b}-0
            dbsize
            cluster flushslot 3300 sync
            cluster flushslot 3300
            dbsize
            """;

    @TempDir
    Path directory;

    private void alike(PeerServer server, String lines) throws Exception {
        try (RedisProcess peer = RedisProcess.start(
                        server.program(),
                        directory,
                        "--cluster-enabled",
                        "yes",
                        "--cluster-port",
                        Integer.toString(FreePort.find()));
                RawClient theirs = new RawClient(peer.port());
                RunningServer ours = RunningServer.clusterNode();
                RawClient mine = ours.connect()) {
            for (RawClient client : List.of(theirs, mine)) {
                assertEquals("+OK\r\n", client.call("CLUSTER", "ADDSLOTSRANGE", "0", "16383"));
                await("the node serves", () -> client.call("CLUSTER", "INFO").contains("cluster_state:ok"));
            }
            ReplyComparison.answer(theirs, mine, lines);
        }
    }

    @Test
    void answersAsRedisDoes() throws Exception {
        alike(PeerServer.REDIS_8_6, KEYS + STATS + OF_REDIS);
    }

    @Test
    void answersAsValkeyDoes() throws Exception {
        alike(PeerServer.VALKEY_9_1, KEYS + STATS + OF_VALKEY);
    }

    @Test
    void scanVisitsEachKeyOnceAndTerminates() throws Exception {
        try (RunningServer ours = RunningServer.clusterNode();
                RawClient mine = ours.connect()) {
            mine.call("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await("the node serves", () -> ours.cluster().topology().state() == Topology.State.OK);
            TreeSet<String> keys = new TreeSet<>();
            for (int i = 0; i < 500; i++) {
                String key = i % 3 == 0 ? "{one}" + i : "key" + i;
                mine.call("SET", key, "1");
                keys.add(key);
            }
            List<String> found = new ArrayList<>();
            int calls = 0;
            String cursor = "0";
            do {
                Matcher reply = Pattern.compile("\\*2\r\n\\$\\d+\r\n(.*)\r\n\\*\\d+\r\n((?s).*)")
                        .matcher(mine.call("CLUSTERSCAN", cursor, "COUNT", "7"));
                assertTrue(reply.matches());
                cursor = reply.group(1);
                reply.group(2).lines().filter(line -> !line.startsWith("$")).forEach(found::add);
                calls++;
            } while (!cursor.equals("0"));
            Collections.sort(found);
            assertEquals(List.copyOf(keys), found);
            assertTrue(calls > 500 / 7, "" + calls);
        }
    }

    @Test
    void scanOvertakesAWriterOfAscendingKeys() throws Exception {
        try (RunningServer node = RunningServer.clusterNode();
                RawClient client = node.connect()) {
            client.call("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await("the node serves", () -> node.cluster().topology().state() == Topology.State.OK);
            int next = 1000;
            for (; next < 1010; next++) {
                client.call("SET", "{job}" + next, "1");
            }
            String cursor = "0";
            do {
                cursor = client.call("CLUSTERSCAN", cursor, "COUNT", "1").split("\r\n")[2];
                for (int i = 0; i < 2; i++, next++) {
                    assertEquals("+OK\r\n", client.call("RENAME", "{job}" + (next - 10), "{job}" + next));
                }
                assertTrue(next < 1200, "the scan does not end");
            } while (!cursor.equals("0"));
        }
    }

    /** Each part of the cluster is asked of the node that has it. */
    @Test
    void aScanLeadsToTheNextNode() throws Exception {
        try (RunningServer one = RunningServer.clusterNode();
                RunningServer other = RunningServer.clusterNode();
                RawClient first = one.connect();
                RawClient second = other.connect()) {
            first.call("CLUSTER", "ADDSLOTSRANGE", "0", "8191");
            second.call("CLUSTER", "ADDSLOTSRANGE", "8192", "16383");
            one.cluster()
                    .meet(
                            "127.0.0.1",
                            other.port(),
                            other.cluster().topology().myself().busPort());
            for (RunningServer node : List.of(one, other)) {
                await("the cluster serves", () -> node.cluster().topology().state() == Topology.State.OK);
            }
            first.call("SET", "b", "1"); // slot 3300
            second.call("SET", "a", "1"); // slot 15495
            assertTrue(first.call("CLUSTERSCAN", "0").startsWith("-MOVED 13907 "));
            String begin = second.call("CLUSTERSCAN", "0").split("\r\n")[2];
            String reply = first.call("CLUSTERSCAN", begin);
            assertTrue(reply.endsWith("*1\r\n$1\r\nb\r\n"), reply);
            String next = reply.split("\r\n")[2];
            assertTrue(first.call("CLUSTERSCAN", next).startsWith("-MOVED 8192 "));
            assertEquals("*2\r\n$1\r\n0\r\n*1\r\n$1\r\na\r\n", second.call("CLUSTERSCAN", next));
        }
    }

    @Test
    void aReplicaLeavesItsPrimary() throws Exception {
        try (RunningServer primary = RunningServer.clusterNode();
                RunningServer replica = RunningServer.clusterNode();
                RawClient client = primary.connect();
                RawClient leaving = replica.connect()) {
            client.call("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await("the primary serves", () -> primary.cluster().topology().state() == Topology.State.OK);
            client.call("SET", "b", "1");
            client.call("SET", "a", "1");
            String id = primary.cluster().topology().myself().id();
            replica.cluster()
                    .meet(
                            "127.0.0.1",
                            primary.port(),
                            primary.cluster().topology().myself().busPort());
            await("they know each other", () -> replica.cluster().topology().owner(0) != null);
            leaving.call("CLUSTER", "REPLICATE", id);
            await("the replica has the keys", () -> leaving.call("DBSIZE").equals(":2\r\n"));
            client.call("CLUSTER", "FLUSHSLOT", "3300");
            await("the replica has a key less", () -> leaving.call("DBSIZE").equals(":1\r\n"));
            assertEquals("+OK\r\n", leaving.call("CLUSTER", "REPLICATE", "NO", "ONE"));
            await("the replica is empty", () -> leaving.call("DBSIZE").equals(":0\r\n"));
            assertFalse(replica.cluster().topology().myself().is(NodeFlag.REPLICA));
            assertEquals(":1\r\n", client.call("DBSIZE"));
            assertFalse(client.call("CLUSTER", "MYSHARDID").equals(leaving.call("CLUSTER", "MYSHARDID")));
        }
    }
}
