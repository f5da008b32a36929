package io.cairn.server.delete;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.WalkedDeletion;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.server.cluster.Topology;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.server.types.Sample;
import io.cairn.testing.Latin1;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.FixedCluster;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The command RM. */
class RmIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node start(String... directives) throws IOException {
        return testbed.add(Program.IN_PROCESS, directives).start();
    }

    private RespClient connect(Node node) throws IOException {
        return testbed.closeLater(node.connect());
    }

    /** Runs an iteration to its end, and returns the number of deleted keys. */
    private static long rm(RespClient client, Object... options) throws IOException {
        long deleted = 0;
        String cursor = "0";
        do {
            List<Object> reply = client.list(
                    Stream.concat(Stream.of("RM", cursor), Stream.of(options)).toArray());
            cursor = Latin1.text((byte[]) reply.get(0));
            deleted += (Long) reply.get(1);
        } while (!cursor.equals("0"));
        return deleted;
    }

    private static String keys(RespClient client) throws IOException {
        return Endpoint.format(client.list("KEYS", "*"));
    }

    private static long number(Node node, String field) throws IOException {
        return Long.parseLong(Await.field(node.text("INFO", "everything", "rows"), field));
    }

    /** Stops the node once it has deleted the rows of all values, and checks its counts, expiry index and values. */
    private static void assertIntact(Node node) throws IOException {
        node.awaitReply("lazyfree_pending_objects:0", "INFO", "memory");
        node.stop();
        DirectoryHealth.require(node.directory());
    }

    @Test
    void deletesEveryTypeAndSizeFromFiles() throws IOException {
        deleteEveryTypeAndSizeOnTheReplicaToo(true);
    }

    @Test
    @Tag("full")
    void deletesEveryTypeAndSizeFromTheWriteBuffer() throws IOException {
        deleteEveryTypeAndSizeOnTheReplicaToo(false);
    }

    private void deleteEveryTypeAndSizeOnTheReplicaToo(boolean isFlushed) throws IOException {
        Node node = start();
        int count = 0;
        try (RespClient client = node.connect()) {
            for (ValueType type : ValueType.values()) {
                for (int size : type == ValueType.INDEX ? List.<Integer>of() : List.of(3, 30, 300)) {
                    Sample.of(type).add(client, "t:" + type + size, 0, size);
                    count++;
                }
            }
            client.succeed("PEXPIRE", "t:STRING30", 3_600_000);
            client.succeed("HPEXPIRE", "t:HASH300", 3_600_000, "FIELDS", 1, 7);
            client.succeed("MSET", "t", 1, "t;", 2);
        }
        if (isFlushed) {
            node.stop();
            node.start();
        }
        Node replica = testbed.add(Program.IN_PROCESS).startAsReplicaOf(node);
        RespClient client = connect(node);
        Await.awaitInSync(node::info, replica::info);
        assertTrue(replica.reply("RM", 0, "MATCH", "*").contains("READONLY"));

        assertEquals(3, rm(client, "MATCH", "t:*", "TYPE", "STREAM"));
        assertEquals(count - 3, rm(client, "MATCH", "t:*", "COUNT", 4));
        Await.awaitInSync(node::info, replica::info);
        for (Node each : List.of(replica, node)) {
            assertEquals("[t, t;]", each.text("KEYS", "*"));
            assertTrue(each.text("INFO", "keyspace").contains("keys=2,expires=0"));
            assertIntact(each);
        }
    }

    @Test
    @Tag("full")
    void readsOnlyTheRangeOfThePrefixAndLooksUpNoKey() throws IOException {
        Node node = start();
        for (String prefix : List.of("a:", "b:", "c:")) {
            Keys.fill(node, prefix, 12_000);
        }
        node.stop();
        RespClient client = connect(node.start());
        long lookups = number(node, "rows_row_cache_hits") + number(node, "rows_row_cache_misses");
        assertEquals(12_000, rm(client, "MATCH", "b:*", "COUNT", 1000));
        assertTrue(node.text("INFO", "commandstats").contains("cmdstat_rm:calls=12,"));
        lookups = number(node, "rows_row_cache_hits") + number(node, "rows_row_cache_misses") - lookups;
        assertTrue(lookups <= 12, "only the first key of a step is looked up: " + lookups);

        List<Object> step = client.list("RM", 0, "MATCH", "c:*", "COUNT", Long.MAX_VALUE);
        assertTrue((Long) step.get(1) > 100 && (Long) step.get(1) <= 10_000, "a step is bounded: " + step.get(1));
        assertNotEquals("0", Latin1.text((byte[])
                client.list("RM", 0, "MATCH", "*none", "COUNT", Long.MAX_VALUE).get(0)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void matchesAsScanDoes(String engine) throws IOException {
        Node node = start("--engine", engine);
        RespClient client = connect(node);
        client.succeed("MSET", "", 1, "a*b", 1, "a*c", 1, "axb", 1, "\u00ff\u00ff", 1, "\u00ff\u00ff\0", 1, "z", 1);
        client.succeed("SELECT", 1);
        client.succeed("SET", "z", 1);
        client.succeed("SELECT", 0);
        for (Object[] wrong : new Object[][] {
            {"RM"},
            {"RM", 0},
            {"RM", 42},
            {"RM", 0, "COUNT", 5},
            {"RM", "x"},
            {"RM", 0, "MATCH"},
            {"RM", 0, "COUNT", 0},
            {"RM", 0, "COUNT", "x"},
            {"RM", 0, "a*"}
        }) {
            assertTrue(Endpoint.format(client.call(wrong)).contains("ERR"), List.of(wrong)::toString);
        }
        long offset = number(node, "master_repl_offset");
        assertEquals(0, rm(client, "TYPE", "unknown") + rm(client, "MATCH", "a"));
        assertEquals(offset, number(node, "master_repl_offset"));
        assertEquals(1, rm(client, "MATCH", ""));
        assertEquals(2, rm(client, "MATCH", "a\\**", "COUNT", 1));
        assertEquals(2, rm(client, "MATCH", "\u00ff\u00ff*", "COUNT", 1));
        assertEquals("[axb, z]", keys(client));
        assertEquals(
                "[0, 2]", Endpoint.format(client.call("RM", 12_345, "MATCH", "*")), "an unknown cursor starts over");
        client.succeed("SELECT", 1);
        assertEquals("[z]", keys(client));
    }

    @Test
    void otherFeaturesSeeOrdinaryDeletions() throws IOException {
        Node node = start("--notify-keyspace-events", "Egx", "--enable-debug-command", "yes");
        RespClient client = connect(node);
        client.succeed("DEBUG", "SET-ACTIVE-EXPIRE", 0);
        client.succeed("FT.CREATE", "index", "PREFIX", 1, "t:", "SCHEMA", "n", "NUMERIC");
        client.succeed("HSET", "t:a", "n", 1);
        client.succeed("XGROUP", "CREATE", "t:b", "group", "$", "MKSTREAM");
        client.succeed("SET", "t:c", 1, "PX", 1);
        Await.await("the expiry", () -> !keys(client).contains("t:c"));
        assertEquals("[1, t:a]", Endpoint.format(client.call("FT.SEARCH", "index", "*", "NOCONTENT")));
        RespClient subscriber = connect(node);
        subscriber.succeed("PSUBSCRIBE", "__keyevent@0__:*");
        RespClient tracker = connect(node);
        tracker.succeed("HELLO", 3);
        tracker.succeed("CLIENT", "TRACKING", "ON");
        tracker.succeed("HGET", "t:a", "n");
        RespClient watcher = connect(node);
        watcher.succeed("WATCH", "t:a");
        RespClient reader = connect(node);
        reader.send("XREADGROUP", "GROUP", "group", "me", "BLOCK", 0, "STREAMS", "t:b", ">");
        reader.flush();
        node.awaitReply("blocked_clients:1", "INFO", "clients");

        assertEquals(2, rm(client, "MATCH", "t:*"), "an expired key does not count");
        for (String event : List.of("expired, t:c", "del, t:a", "del, t:b")) {
            assertTrue(Endpoint.format(subscriber.receive()).contains(event), event);
        }
        assertTrue(tracker.receive() instanceof RespClient.Resp3 push
                && Endpoint.format(push.value()).equals("[invalidate, [t:a]]"));
        watcher.succeed("MULTI");
        assertNull(watcher.call("EXEC"));
        assertTrue(reader.receive() instanceof RespClient.Failure);
        assertEquals("[0]", Endpoint.format(client.call("FT.SEARCH", "index", "*", "NOCONTENT")));
        assertEquals(0L, client.call("DBSIZE"));
        String feed = CommandRun.of("changes", "-p", node.port(), "--from", "-", "--no-follow")
                .exited(0)
                .out();
        assertTrue(feed.contains("[\"UNLINK\",\"t:a\",\"t:b\"]") && !feed.contains("\"RM\""), feed);
    }

    @Test
    void deletesOnlyKeysThatASelectorWithTheCommandMayWrite() throws IOException {
        Node node = start("--rename-command", "RM", "PRUNE");
        node.text("MSET", "own:1", 1, "read:1", 1, "write:1", 1, "other:1", 1, "selected:1", 1);
        node.text((Object[]) "ACL SETUSER tenant on nopass +@all ~own:* %R~read:* %W~write:*".split(" "));
        node.text("ACL", "SETUSER", "tenant", "(+unlink ~other:*)", "(+@dangerous ~selected:*)");
        node.text((Object[]) "ACL SETUSER app on nopass +@all -@dangerous ~*".split(" "));
        RespClient client = connect(node);
        client.succeed("AUTH", "app", "");
        assertTrue(Endpoint.format(client.call("PRUNE", 0, "MATCH", "*")).contains("NOPERM"));
        client.succeed("AUTH", "tenant", "");
        assertEquals("[0, 1]", Endpoint.format(client.call("EVAL", "return redis.call('PRUNE', 0, 'MATCH', 'o*')", 0)));
        assertEquals("[0, 2]", Endpoint.format(client.call("PRUNE", 0, "MATCH", "*")));
        assertEquals("[other:1, read:1]", keys(connect(node)));
    }

    @Test
    void seesTheEarlierWritesOfItsTransactionOrScript() throws IOException {
        Node node = start();
        String longValue = "v".repeat(1000);
        node.text("MSET", "t:1", longValue, "t:2", 2, "t:3", 3);
        RespClient client = connect(node);
        for (String command : List.of(
                "MULTI",
                "DEL t:2",
                "SET t:3 " + longValue,
                "SADD t:4 m",
                "RM 0 MATCH t:*",
                "APPEND t:1 new",
                "DBSIZE")) {
            client.succeed((Object[]) command.split(" "));
        }
        assertEquals("[1, OK, 1, [0, 3], 3, 1]", Endpoint.format(client.call("EXEC")));
        String script =
                "redis.call('SET', 't:5', 5) return {redis.call('RM', 0, 'MATCH', '*'), redis.call('EXISTS', 't:1', 't:5')}";
        assertTrue(Endpoint.format(client.call("EVAL_RO", "return redis.call('RM', 0, 'MATCH', '*')", 0))
                .contains("not allowed"));
        assertEquals("[[0, 2], 0]", Endpoint.format(client.call("EVAL", script, 0)));
        assertIntact(node);
    }

    @Test
    @Tag("full")
    void worksAboveMaxdisk() throws IOException {
        Node node = start();
        Random random = new Random(1);
        byte[] noise = new byte[100_000];
        for (int i = 0; i < 30; i++) {
            random.nextBytes(noise);
            node.text("SET", "t:" + i, noise);
        }
        node.text("CONFIG", "SET", "maxdisk", "1mb");
        node.awaitReply("OOM", "SET", "t:0", "v");
        assertEquals(30, rm(connect(node), "MATCH", "*"));
        node.awaitReply("OK", "SET", "t:0", "v");
    }

    /** Runs an action once, when a thread within a method of a class is about to take a lock. */
    private static StepObserver before(Class<?> type, String method, Runnable action) {
        AtomicBoolean hasRun = new AtomicBoolean();
        return new StepObserver() {
            @Override
            public void at(Step step) {}

            @Override
            public void mayBeOvertaken() {
                boolean isThere = Stream.of(new Throwable().getStackTrace())
                        .anyMatch(frame -> frame.getClassName().equals(type.getName())
                                && frame.getMethodName().equals(method));
                if (isThere && !hasRun.getAndSet(true)) {
                    action.run();
                }
            }
        };
    }

    @Test
    void readsAKeyAgainThatChangesBetweenTheWalkAndItsLock() throws IOException {
        Node node = start();
        node.text("MSET", "t:deleted", 1, "t:expiring", 1, "t:grown", 1, "t:retyped", 1, "t:same", 1);
        node.observe(before(WalkedDeletion.class, "delete", () -> {
            try {
                node.text("DEL", "t:deleted", "t:retyped");
                node.text("EXPIRE", "t:expiring", 3600);
                node.text("APPEND", "t:grown", "v".repeat(500_000));
                node.text("SADD", "t:retyped", "member");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }));
        assertEquals("[0, 3]", node.text("RM", 0, "MATCH", "t:*", "TYPE", "string"));
        assertEquals("[t:retyped]", node.text("KEYS", "*"));
        assertTrue(node.text("INFO", "keyspace").contains("keys=1,expires=0"));
        assertIntact(node);
    }

    @Test
    void endsAStepAtALockedKeyAndThenWaitsForIt() throws IOException {
        Node node = start();
        node.text("MSET", "t:1", 1, "t:2", 2, "t:3", 3);
        RespClient client = connect(node);
        CommittableBatch holder = new CommittableBatch(node.server().context(), true);
        holder.begin();
        try {
            assertTrue(holder.tryLock(0, Latin1.bytes("t:2")));
            List<Object> step = client.list("RM", 0, "MATCH", "*");
            assertEquals(1L, step.get(1));
            client.send("RM", step.get(0), "MATCH", "*");
            client.flush();
            node.awaitReply("[t:2, t:3]", "KEYS", "*");
        } finally {
            holder.close();
        }
        assertEquals("[0, 2]", Endpoint.format(client.receive()));
    }

    @Test
    void logsOneUnlinkPerSlotAndIsRefusedWhileTheClusterIsDown() throws IOException {
        FixedCluster cluster = new FixedCluster();
        RunningServer server = testbed.closeLater(RunningServer.inCluster(slots -> cluster));
        cluster.own(0, 16_383, FixedCluster.OWN_ID);
        RespClient client = testbed.closeLater(new RespClient(server.port()));
        for (String key : List.of("t:{a}1", "t:{a}2", "t:{b}1", "u:{a}1", "{c}1", "{c}2")) {
            client.succeed("SET", key, 1);
        }
        cluster.state(Topology.State.MINORITY);
        assertTrue(Endpoint.format(client.call("RM", 0, "MATCH", "*")).contains("CLUSTERDOWN"));
        assertTrue(Endpoint.format(client.call("EVAL", "return redis.call('RM', 0, 'MATCH', '*')", 0))
                .contains("cluster is down"));
        cluster.state(Topology.State.OK);
        client.succeed("MULTI");
        client.succeed("RM", 0, "MATCH", "*");
        cluster.state(Topology.State.MINORITY);
        assertTrue(Endpoint.format(client.call("EXEC")).contains("CLUSTERDOWN"));
        cluster.state(Topology.State.OK);

        assertEquals(3, rm(client, "MATCH", "t:*"));
        assertEquals(2, rm(client, "MATCH", "{c}*", "COUNT", 1));
        assertEquals("[u:{a}1]", keys(client));
        String feed = Endpoint.format(client.call("CHANGES", "READ", "-"));
        assertTrue(feed.contains("[UNLINK, t:{b}1]") && feed.contains("[UNLINK, t:{a}1, t:{a}2]"), feed);
        assertFalse(feed.contains("[RM"), feed);
    }
}
