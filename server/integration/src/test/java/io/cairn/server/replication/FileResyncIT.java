package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.Family;
import io.cairn.server.CapturedLog;
import io.cairn.server.corruption.Flips;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.Tier;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.PreviousRelease;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Relay;
import io.cairn.testing.nodes.StandaloneGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests full resyncs with {@code repl-full-sync-format files}. */
class FileResyncIT {
    private static final int KEYS = 300;
    private static final String COPYING = "copies the primary's files";
    private static final String FALLBACK = "instead of files reason=";

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final CapturedLog log = testbed.closeLater(new CapturedLog("io.cairn.replication"));

    private Node node(String... directives) throws IOException {
        return testbed.add(Program.IN_PROCESS, "--repl-timeout", "100000", "--shutdown-timeout", "0")
                .with("--repl-full-sync-format", "files")
                .with(directives);
    }

    /** Writes 3 MB that do not compress, into three files. */
    private static Node filled(Node node) throws IOException {
        Random random = new Random(1);
        try (RespClient client = node.connect()) {
            for (int i = 1; i <= KEYS; i++) {
                byte[] value = new byte[10_000];
                random.nextBytes(value);
                client.succeed("HSET", "key" + i, "value", value, "colour", i % 2 == 0 ? "red" : "blue");
                if (i % 100 == 0) {
                    client.succeed("SAVE");
                }
            }
        }
        return node;
    }

    private static void assertEqualData(Node primary, Node replica) throws IOException {
        Await.awaitInSync(primary::info, replica::info);
        primary.awaitInfo("port=" + replica.port() + ",state=online");
        assertEquals(primary.call("DBSIZE"), replica.call("DBSIZE"));
        CommandRun.of("check-replicas", "--timeout", 180, "-p", primary.port()).exited(0);
    }

    private void assertCopies(int count) {
        assertEquals(List.of(), log.with(FALLBACK));
        assertEquals(count, log.with(COPYING).size());
    }

    @Test
    void copiesAllDataAndNothingOfThePrimaryAsANode() throws IOException {
        Node primary = node().start();
        Node replica = node().start();
        primary.call("XADD", "garbage", "*", "field", "value");
        primary.call("FLUSHALL");
        primary.call("XADD", "stream", "*", "field", "v".repeat(300_000));
        primary.call("SWAPDB", 0, 3);
        filled(primary)
                .call(
                        "REPLICAOF",
                        "127.0.0.1",
                        testbed.closeLater(Relay.metered(replica.port())).port());
        primary.promote();
        try (RespClient client = primary.connect()) {
            client.succeed(
                    "FUNCTION", "LOAD", "#!lua name=library\nredis.register_function('one', function() return 1 end)");
            client.succeed("FT.CREATE", "index", "SCHEMA", "colour", "TAG");
            client.succeed("JSON.SET", "document", "$", "[1]");
            client.succeed("BF.ADD", "filter", "item");
            client.succeed("SET", "session", "value", "EX", 100_000);
        }
        primary.server().scrub();
        replica.call("SET", "old", "data");
        replica.follow(primary);
        assertEqualData(primary, replica);
        assertTrue(Files.exists(primary.directory().resolve("PROMOTED")));
        assertFalse(Files.exists(replica.directory().resolve("PROMOTED")));
        assertNotEquals("0".repeat(40), primary.field("master_replid2"));
        assertEquals("0".repeat(40), replica.field("master_replid2"));
        replica.awaitReply("[150]", "FT.SEARCH", "index", "@colour:{red}", "LIMIT", 0, 0);

        replica.stop();
        primary.call("XADD", "later", "*", "field", "value");
        replica.startAsReplicaOf(primary);
        assertEqualData(primary, replica);
        assertCopies(1);
        replica.promote();
        assertEquals(1L, replica.call("FCALL", "one", 0));
        replica.stop();
        DirectoryHealth.require(replica.directory());
    }

    static Stream<String> obstacles() {
        List<String> all = List.of(
                "databases 4 different_databases",
                "engine memory different_engine",
                "repl-diskless-sync no no_chunks",
                "hash-max-listpack-entries 0 different_hash-max-listpack-entries",
                "rocksdb-compression zstd different_rocksdb-compression");
        return all.stream().limit(Tier.choose(2, all.size()));
    }

    @ParameterizedTest
    @MethodSource("obstacles")
    void fallsBackToRdbAndLogsTheReason(String obstacle) throws IOException {
        String[] words = obstacle.split(" ", -1);
        assertFallsBack(node("--" + words[0], words[1]), node(), words[2]);
    }

    @Test
    @Tag("full")
    void fallsBackBetweenNodesInMemory() throws IOException {
        assertFallsBack(node("--engine", "memory"), node("--engine", "memory"), "engine_memory");
    }

    @Test
    @Tag("full")
    void fallsBackWithThePreviousRelease() throws IOException {
        assertFallsBack(testbed.add(PreviousRelease.program()), node(), "different_release");
    }

    private void assertFallsBack(Node primary, Node replica, String reason) throws IOException {
        primary.start().call("XADD", "key", "*", "field", "value");
        replica.startAsReplicaOf(primary);
        Await.awaitInSync(primary::info, replica::info);
        assertEquals(1L, replica.call("XLEN", "key"));
        assertEquals(1, log.with(FALLBACK + reason).size());
        assertEquals(List.of(), log.with(COPYING));
    }

    @Test
    void isThrottledAndSharesItsCheckpointWithOtherReplicas() throws IOException {
        Node primary = filled(node("--repl-full-sync-max-bytes-per-second", "1").start());
        List<Node> replicas = List.of(node(), node(), node("--repl-full-sync-format", "rdb"));
        for (Node replica : replicas) {
            replica.startAsReplicaOf(primary);
            primary.awaitInfo("port=" + replica.port() + ",state=send_bulk");
            primary.call("INCR", "counter");
        }
        try (Stream<Path> checkpoints = Files.list(primary.directory().resolve("checkpoints"))) {
            assertEquals(1, checkpoints.count());
        }
        assertEquals("0.00", replicas.get(0).field("master_sync_perc"));
        primary.call("CONFIG", "SET", "repl-full-sync-max-bytes-per-second", 0);
        for (Node replica : replicas) {
            Await.awaitInSync(primary::info, replica::info);
        }
        assertEqualData(primary, replicas.get(0));
        assertCopies(2);
    }

    /** Starts a replica, and stalls it within the second large file, after the first one has become durable. */
    private Relay stalled(Node replica, int primaryPort) throws IOException {
        Relay link = testbed.closeLater(Relay.metered(primaryPort));
        replica.with("--replicaof", "127.0.0.1", "" + link.port()).start();
        link.forward(1_700_000);
        Await.await(
                "about half",
                () -> replica.field("master_sync_read_bytes").matches("16[0-9]{5}")
                        && replica.field("master_sync_perc").matches("[45][0-9]\\..*"));
        Await.await(
                "the first file",
                () -> Files.readString(replica.directory().resolve("LOADING")).matches("(?s).* 0:0:1[0-9]{6}:.*"));
        return link;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @RotatedArguments(oneIn = 2)
    void resumesAfterALostConnectionOrARestart(boolean restarts) throws IOException {
        Node primary = filled(node().start());
        Node replica = node();
        Relay link = stalled(replica, primary.port());
        primary.call("DEL", "key1");
        if (restarts) {
            replica.stop();
        }
        link.cut();
        link.forwardAll();
        if (restarts) {
            replica.start();
        }
        assertEqualData(primary, replica);
        assertEquals("1", replica.field("link_full_resumed"));
        assertTrue(link.forwarded() < (restarts ? 4_000_000 : 3_400_000), "bytes=" + link.forwarded());
        assertCopies(1);
    }

    @Test
    @Tag("full")
    void startsOverIfASettingOfTheReplicaHasChanged() throws IOException {
        Node primary = filled(node().start());
        Node replica = node();
        Relay link = stalled(replica, primary.port());
        replica.call("CONFIG", "SET", "set-max-intset-entries", 1);
        link.cut();
        link.forwardAll();
        assertEqualData(primary, replica);
        assertEquals("resume_unknown", replica.field("link_last_restart_reason"));
        log.await(FALLBACK + "different_set-max-intset-entries");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void survivesAKillOfEitherSideWithTls(boolean killsPrimary) throws Exception {
        TestAuthority authority = new TestAuthority("Authority");
        authority.write(testbed.directory(), "server", authority.issue("server"));
        String[] tls = TestAuthority.directives(testbed.directory(), "server").toArray(String[]::new);
        int securePort = FreePort.find();
        Node primary = node(tls).with("--tls-port", "" + securePort);
        Node replica = node(tls).with("--tls-replication", "yes");
        Node victim = (killsPrimary ? primary : replica).program(Program.CAIRN);
        filled(primary.start());
        Relay link = stalled(replica, securePort);
        primary.call("DEL", "key1");
        victim.kill();
        link.cut();
        link.forwardAll();
        victim.start();
        assertEqualData(primary, replica);
        assertEquals(killsPrimary ? "0" : "1", replica.field("link_full_resumed"));
        assertCopies(killsPrimary ? 2 : 0);
        assertTrue(killsPrimary || replica.log().contains(COPYING));
    }

    /** By then the replica has opened the files, and RocksDB has replaced the manifest. */
    @Test
    @Tag("full")
    void resumesAfterACrashJustBeforeTheSwitch() throws Exception {
        Node primary = filled(node().start());
        Node replica = node();
        CountDownLatch reached = new CountDownLatch(1);
        Semaphore proceed = new Semaphore(0);
        testbed.closeLater(proceed::release);
        replica.observe(step -> {
            if (step == Step.BEFORE_CURRENT && Files.exists(replica.directory().resolve("LOADING"))) {
                reached.countDown();
                proceed.acquireUninterruptibly();
                proceed.release();
            }
        });
        replica.start().call("REPLICAOF", "127.0.0.1", primary.port());
        Await.await("the switch", () -> reached.getCount() == 0);
        Path crashed = testbed.directory().resolve("crashed");
        LiveDirectory.copy(replica.directory(), crashed);
        Node restarted = node().directory(crashed).startAsReplicaOf(primary);
        assertEqualData(primary, restarted);
        assertEquals("1", restarted.field("link_full_resumed"));
    }

    @Test
    @Tag("full")
    void fallsBackAfterThePrimaryHasFailedToReadAFile() throws IOException {
        Node primary = filled(node().start());
        Path name = Flips.newestFile(primary.server(), Family.ROWS).getFileName();
        Node replica = node();
        Relay link = stalled(replica, primary.port());
        link.refuse(true);
        primary.awaitInfo("repl_retained_snapshots:1");
        for (Path file : LiveDirectory.files(primary.directory().resolve("checkpoints"))) {
            if (file.endsWith(name)) {
                Files.delete(file);
                Files.createDirectory(file);
            }
        }
        link.refuse(false);
        link.forwardAll();
        assertEqualData(primary, replica);
        log.await(FALLBACK + "unreadable_file");
    }

    @Test
    void aCorruptPrimarySpreadsNothing() throws IOException {
        Node primary = filled(node().start());
        Flips.flip(Flips.newestFile(primary.server(), Family.ROWS), 500_000);
        Node replica = node().start();
        replica.call("SET", "old", "data");
        replica.call("REPLICAOF", "127.0.0.1", primary.port());
        log.await(".sst is corrupt");
        log.await(FALLBACK + "files_rejected");
        Await.await(
                "the primary to notice",
                () -> !primary.server()
                        .context()
                        .keyspace()
                        .corruption()
                        .files()
                        .isEmpty());
        replica.stop();
        replica.startAsReplicaOf(primary);
        log.await(FALLBACK + "corrupt_primary");
        assertEquals("[old]", replica.reply("KEYS", "*"));
    }

    @Test
    @Tag("full")
    void aReplicaEvictsByItsOwnLimitAfterAPromotion() throws IOException {
        Node primary = filled(
                node("--maxdisk", "1gb", "--maxmemory-policy", "allkeys-lru").start());
        Node replica =
                node("--maxdisk", "100mb", "--maxmemory-policy", "allkeys-lru").startAsReplicaOf(primary);
        assertEqualData(primary, replica);
        assertCopies(1);
        replica.promote();
        assertEquals("OK", replica.call("CONFIG", "SET", "maxdisk", "2mb"));
        Await.await("eviction", () -> (Long) replica.call("DBSIZE") <= 210);
        assertTrue((Long) replica.call("DBSIZE") > KEYS / 3);
    }

    @Test
    @Tag("full")
    void aClusterReplicaTakesOver() throws IOException {
        Node primary = node(Presets.cluster(Presets.NEVER_MILLIS)).start();
        Node replica = node(Presets.cluster(Presets.NEVER_MILLIS)).start();
        Cluster cluster = Cluster.join(NodeGroup.of(primary, replica), primary);
        cluster.awaitOk();
        filled(primary);
        assertEquals("OK", replica.call("CLUSTER", "REPLICATE", primary.id()));
        assertEqualData(primary, replica);
        assertCopies(1);
        cluster.failOver(replica);
        replica.awaitReply("red", "HGET", "key2", "colour");
        assertEquals(
                "[key2]", replica.reply("CLUSTER", "GETKEYSINSLOT", replica.call("CLUSTER", "KEYSLOT", "key2"), 9));
    }

    @Test
    @Tag("full")
    void aNewMemberOfAGroupTakesOver() throws IOException {
        String[] member = Presets.group(
                Presets.NEVER_MILLIS,
                Presets.patient(1, "--cluster-manual-failover-timeout", "" + Presets.NEVER_MILLIS));
        NodeGroup first = NodeGroup.of(node(member), node(member), node(member)).start();
        Node primary = filled(StandaloneGroup.create(first).awaitHealthy());
        int copies = log.with(COPYING).size();
        Node added = node(member).start();
        String id = added.id();
        StandaloneGroup group = StandaloneGroup.create(first.plus(List.of(added)));
        group.awaitHealthy();
        assertEqualData(primary, added);
        assertCopies(copies + 1);
        assertEquals(id, added.text(added.busCommand(), "MYID"));
        group.failOver(added);
        group.awaitHealthy();
        assertEquals(1L, added.call("DEL", "key1"));
        assertEqualData(added, primary);
    }
}
