package io.cairn.server.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.Tier;
import io.cairn.testing.Variant;
import io.cairn.testing.nodes.CrashingServer;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.FaultyDisk;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.PreviousRelease;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A write that spills is atomic, blocks only its keys, and never reaches a replica that cannot apply it. */
class LargeWritesIT {
    private static final int MEMBERS = 38_000;
    private static final int KEPT = 8020; // too many to be copied instead
    private static final Object[] REMOVAL = {"ZREMRANGEBYSCORE", "z", 10, "(" + (MEMBERS - KEPT + 10)};
    private static final String REMOVED = Integer.toString(MEMBERS - KEPT);
    private static final String SMALL_HEAP = "-Xmx44m";

    @RegisterExtension
    final Testbed testbed = new Testbed();

    /** Starts a node in this process that gives a write 6 MB. */
    private Node limited(String... directives) throws IOException {
        Node node = testbed.add(Program.IN_PROCESS, directives).start();
        node.server().context().configure(settings -> settings.withMaxHeapBytes(6 << 20));
        return node;
    }

    private static Node filled(Node node) throws IOException {
        for (int from = 0; from < MEMBERS; from += 1000) {
            assertEquals(
                    "1000",
                    node.reply(Stream.concat(
                                    Stream.of("ZADD", "z"),
                                    IntStream.range(from, from + 1000).boxed().flatMap(i -> Stream.of(i, "m" + i)))
                            .toArray()));
        }
        return node;
    }

    private static void assertMembers(int count, Node node) throws IOException {
        try (RespClient client = node.connect()) {
            assertEquals((long) count, client.call("ZCARD", "z"));
            assertEquals(count, client.list("ZRANGE", "z", 0, -1).size());
            assertEquals(count == MEMBERS, client.call("ZSCORE", "z", "m10") != null);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rdb", "files"})
    @RotatedArguments(oneIn = 2)
    void otherKeysAndSnapshotsDoNotWaitAndSeeNothingOfIt(String format) throws Exception {
        Node primary = filled(limited());
        CountDownLatch spilled = new CountDownLatch(1);
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        primary.observe(step -> {
            if (step == Step.SPILLED) {
                spilled.countDown();
                resumed.join();
            }
        });
        try (RespClient writer = primary.connect()) {
            writer.send(REMOVAL);
            writer.flush();
            Node replica = testbed.add(Program.IN_PROCESS, "--repl-full-sync-format", format);
            try {
                spilled.await();
                assertEquals("OK", primary.reply("SET", "other", 1));
                replica.startAsReplicaOf(primary).awaitReply("1", "EXISTS", "other");
                assertMembers(MEMBERS, replica);
            } finally {
                resumed.complete(null);
            }
            assertEquals(REMOVED, Endpoint.format(writer.receive()));
            Await.awaitInSync(primary::info, replica::info);
            assertMembers(KEPT, replica);
            assertMembers(KEPT, primary);
        }
    }

    @Test
    void aCrashLeavesNothingBeforeTheAppendAndEverythingAfterIt() throws Exception {
        Node node = filled(testbed.add(Program.IN_PROCESS).start());
        node.stop();
        for (Step step : List.of(Step.SPILLED, Step.BEFORE_CACHE_UPDATE)) {
            node.program(CrashingServer.PROGRAM.withOptions(
                    SMALL_HEAP, "-Dcrash.step=" + step, "-Dcrash.passage=1", "-Dcrash.way=HALT"));
            assertMembers(MEMBERS, node.start());
            assertThrows(IOException.class, () -> node.call(REMOVAL));
            assertEquals(CrashingServer.HALTED, node.awaitExit());
        }
        assertMembers(
                KEPT,
                node.program(CrashingServer.PROGRAM.withOptions(SMALL_HEAP)).start());
    }

    @Test
    void aFullDiskRefusesItOrDelaysItsFlush() throws Exception {
        Node node = filled(testbed.add(CrashingServer.PROGRAM.withOptions(SMALL_HEAP))
                .withFaultyDisk()
                .start());
        for (String files : List.of("/spill-", "/scores.sst", "/wal/")) {
            node.disk().failFiles(FaultyDisk.Call.WRITE, files, FaultyDisk.ENOSPC);
            assertInstanceOf(RespClient.Failure.class, node.call(REMOVAL), files);
            assertMembers(MEMBERS, node);
            node.disk().healFiles();
            node.awaitReply("OK", "SET", "other", 1);
        }
        node.disk().failFiles(FaultyDisk.Call.WRITE, "/store/0", FaultyDisk.ENOSPC);
        assertEquals(REMOVED, node.reply(REMOVAL));
        assertMembers(KEPT, node);
        node.disk().healFiles();
        node.awaitReply("OK", "SAVE");
        assertMembers(KEPT, node);
        node.kill();
        assertMembers(KEPT, node.start());
    }

    @Test
    void aScriptThatIsAbortedOrRetriedLeavesNoTrace() throws Exception {
        Node node = filled(limited());
        String removal =
                "redis.call('SET', 'a', 1) local n = redis.call('ZREMRANGEBYRANK', 'z', 10, " + (9 - KEPT) + ") ";
        String reply = node.reply("EVAL", removal + "for i = 1, 1e6 do redis.call('SET', i, i) end", 0);
        assertTrue(reply.contains("write batch too large"), reply);
        assertEquals("1", node.reply("DBSIZE"));
        assertMembers(MEMBERS, node);
        assertEquals(REMOVED, node.reply("EVAL", removal + "redis.call('SWAPDB', 1, 2) return n", 0));
        assertMembers(KEPT, node);
    }

    @Test
    void theCommandsThatAScriptLogsStillCount() throws Exception {
        Node node = limited();
        String fill = "for i = 1, 1000 do redis.call('SADD', 's', string.rep('x', 900) .. ARGV[1] .. ':' .. i) end";
        for (int part = 0; part < 12; part++) {
            node.call("EVAL", fill, 0, part);
        }
        String reply = node.reply("EVAL", "for i = 1, 110 do redis.call('SPOP', 's', 100) end", 0);
        assertTrue(reply.contains("write batch too large"), reply);
        assertEquals("12000", node.reply("SCARD", "s"));
    }

    static List<Boolean> withAndWithoutScript() {
        return Tier.rotate(1, List.of(false, true));
    }

    /** The members come at one place of the order, so some of them relabel more neighbours than the budget holds. */
    @ParameterizedTest
    @MethodSource("withAndWithoutScript")
    void aZaddSpillsTheMembersThatItRelabels(boolean isInScript) throws Exception {
        String prefix = "p".repeat(1024);
        int members = 1500;
        Node node = testbed.add(Program.IN_PROCESS).start();
        node.server().context().configure(settings -> settings.withMaxHeapBytes(3 << 20));
        try (RespClient client = node.connect()) {
            client.succeed("ZADD", "z", 0, prefix + "0", 0, prefix + "z");
            for (int i = 1; i <= members; i++) {
                String member = prefix + (1000 + i);
                Object reply = isInScript
                        ? client.call(
                                "EVAL", "redis.call('INCR', 'n') return redis.call('ZADD', 'z', 0, ARGV[1])", 0, member)
                        : client.call("ZADD", "z", 0, member);
                assertEquals(1L, reply);
            }
            assertTrue(node.server().context().spilledWrites() > 0);
            for (int i = 1; i <= members; i++) {
                assertEquals((long) i, client.call("ZRANK", "z", prefix + (1000 + i)));
            }
        }
    }

    @Test
    @Variant
    void aGroupAcceptsItWhileItsFormerPrimaryIsAbsent() throws Exception {
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, "--group-enabled", "yes");
        StandaloneGroup group = StandaloneGroup.create(nodes.start());
        Node former = filled(group.awaitHealthy());
        nodes.configure("cluster-node-timeout", 3000);
        former.stop();
        Node primary = nodes.without(former)
                .awaitOne("a successor", node -> node.reply("SET", "other", 1).equals("OK"));
        primary.server().context().configure(settings -> settings.withMaxHeapBytes(6 << 20));
        assertEquals(REMOVED, primary.reply(REMOVAL));
    }

    @Test
    void aReplicaThatWorksOnItAcknowledgesOtherWritesWithoutThrottlingThem() throws Exception {
        Node primary = filled(limited("--min-replicas-max-apply-lag", "100"));
        Node replica = testbed.add(CrashingServer.PROGRAM.withOptions(
                SMALL_HEAP, "-Dcrash.step=SPILLED", "-Dcrash.passage=1", "-Dcrash.way=STALL"));
        Await.awaitInSync(primary::info, replica.startAsReplicaOf(primary)::info);
        primary.call("CONFIG", "SET", "min-replicas-to-ack", 1);
        primary.awaitReply("OK", "SET", "other", 0);
        assertEquals(REMOVED, primary.reply(REMOVAL));
        Await.await("a lag far above the limit", () -> Long.parseLong(replica.field("apply_lag_millis")) > 1500);
        assertEquals("OK", primary.reply("SET", "other", 1));
        primary.awaitInfo("apply_throttled:0");
    }

    @Test
    void indexesWatchersAndBlockedClientsSeeTheKeysOfATransaction() throws Exception {
        Node node = limited();
        int keys = 5000;
        try (RespClient writer = node.connect();
                RespClient watcher = node.connect();
                RespClient blocked = node.connect()) {
            writer.succeed("FT.CREATE", "index", "SCHEMA", "n", "NUMERIC");
            for (int i = 0; i < keys; i++) {
                writer.succeed("HSET", "h" + i, "n", 0, "text", "x".repeat(i % 2 == 0 ? 300 : 1900));
            }
            watcher.succeed("WATCH", "h0");
            blocked.send("BLPOP", "list", 0);
            blocked.flush();
            node.awaitReply("blocked_clients:1", "INFO", "clients");
            writer.succeed("MULTI");
            writer.succeed("RPUSH", "list", "y".repeat(100));
            for (int i = 0; i < keys; i++) {
                writer.succeed("HINCRBY", "h" + i, "n", 1);
            }
            assertEquals(keys + 1, writer.list("EXEC").size());
            assertEquals(1, node.server().context().spilledWrites());
            assertTrue(Endpoint.format(blocked.receive()).contains("y".repeat(100)));
            watcher.succeed("MULTI");
            assertNull(watcher.call("EXEC"));
            assertEquals(List.of((long) keys), writer.list("FT.SEARCH", "index", "@n:[1 1]", "LIMIT", 0, 0));
        }
    }

    /** The successor has never met the absent member, and accepts the write only if its primary has vouched for that. */
    @Test
    @Tag("full")
    void thePreviousReleaseAcceptsItAndJsonAsTheSuccessorOfThisOne() throws Exception {
        Program former = PreviousRelease.program().withOptions(SMALL_HEAP);
        NodeGroup nodes = testbed.add(
                List.of(Program.IN_PROCESS, former, Program.IN_PROCESS),
                Presets.group(Presets.NEVER_MILLIS, Presets.patient(1)));
        StandaloneGroup group = StandaloneGroup.create(nodes.start());
        Node primary = filled(group.awaitHealthy());
        assertEquals(nodes.get(0), primary);
        assertEquals("OK", primary.reply("JSON.SET", "first", "$", "{}"));
        nodes.configure("cluster-manual-failover-timeout", Await.PATIENCE_MILLIS);
        nodes.get(2).stop();
        Node successor = nodes.get(1);
        assertEquals("OK", successor.reply("GROUP", "FAILOVER"));
        successor.awaitReply("OK", "SET", "elected", 1);

        assertEquals(REMOVED, successor.reply(REMOVAL));
        assertEquals("1", Await.field(successor.text("INFO", "all"), "spilled_writes"));
        assertEquals("OK", successor.reply("JSON.SET", "second", "$", "{}"));
        Await.awaitInSync(successor::info, primary::info);
    }

    @Test
    @Variant
    void aRestartedPrimaryAcceptsItAndTheFirstJsonWriteWhileAMemberIsAbsent() throws Exception {
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, Presets.patient(1));
        Node primary = nodes.get(0).start();
        for (Node replica : nodes.without(primary)) {
            replica.startAsReplicaOf(primary);
        }
        primary.awaitInfo("quorum_members:3");
        filled(primary);
        nodes.get(2).stop();
        primary.stop();
        primary.start().server().context().configure(settings -> settings.withMaxHeapBytes(6 << 20));
        primary.awaitReply("OK", "SET", "elected", 1);

        assertEquals(
                List.of(REMOVED, "OK"), List.of(primary.reply(REMOVAL), primary.reply("JSON.SET", "first", "$", "{}")));
        assertEquals(1, primary.server().context().spilledWrites());
        assertEquals("3", primary.field("quorum_members"));

        Node absent = nodes.get(2).startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, absent::info);
        assertMembers(KEPT, absent);
        assertEquals("{}", absent.reply("JSON.GET", "first"));
    }
}
