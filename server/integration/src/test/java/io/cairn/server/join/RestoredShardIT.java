package io.cairn.server.join;

import static io.cairn.server.join.ClusterCommand.cluster;
import static io.cairn.testing.nodes.Program.IN_PROCESS;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.SlotRanges;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.testing.Variant;
import io.cairn.testing.nodes.Cluster;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the creation of shards from restored nodes, and {@code cairn backup seed}. */
class RestoredShardIT {
    private static final String LOW = "b"; // in slot 3300
    private static final String HIGH = "a"; // in slot 15495

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path directory;

    /** Returns a backup in which the value of each key is its name. */
    private Path backup(String... keys) throws IOException {
        Path archive = Files.createTempDirectory(directory, "archive");
        try (RunningServer source = RunningServer.start();
                RespClient client = new RespClient(source.port())) {
            if (keys.length > 0) {
                client.succeed(Stream.concat(Stream.of("MSET"), Stream.of(keys).flatMap(key -> Stream.of(key, key)))
                        .toArray());
            }
            CommandRun.of("backup", "take", archive, "-p", source.port()).exited(0);
        }
        return archive;
    }

    private Node restored(Path archive) throws IOException {
        Path data = Files.createTempDirectory(directory, "data");
        CommandRun.of("backup", "restore", archive, data).exited(0);
        return testbed.startClusterNodes(1, "--min-replicas-to-ack", "1", "--dir", data.toString())
                .get(0);
    }

    private Node empty() throws IOException {
        return testbed.startClusterNodes(1, "--min-replicas-to-ack", "1").get(0);
    }

    /** Writes a layout file, in which each %s stands for the next address. */
    private Path layout(String shape, Object... addresses) throws IOException {
        String text = shape;
        for (Object address : addresses) {
            text = text.replaceFirst("%s", address.toString());
        }
        return Files.writeString(directory.resolve("layout"), text);
    }

    private static CommandRun join(Path layout, Node node, Object... options) {
        return CommandRun.of(
                Stream.concat(Stream.of("join", "--layout", layout, "--timeout", 180, node), Stream.of(options))
                        .toArray());
    }

    private static void refuses(CommandRun run, String... reasons) {
        assertTrue(Stream.of(reasons).allMatch(run.exited(1).messages()::contains), run::toString);
    }

    private static void assertUnchanged(List<Node> all) throws IOException {
        for (Node node : all) {
            String info = node.text("CLUSTER", "INFO");
            assertTrue(info.matches("(?s).*cluster_slots_assigned:[012]\r.*cluster_known_nodes:1\r.*"), info);
        }
    }

    @Test
    void joinFormsAShardAroundTheRestoredNode() throws IOException {
        List<Node> all = List.of(empty(), restored(backup(LOW, HIGH)), empty());
        Path layout = layout("%s %s %s", all.toArray());
        for (Node node : all) {
            join(layout, node).exited(0);
        }
        awaitText("counting_replicas:2", () -> all.get(1).text("INFO", "replication"));
        assertEquals(
                "slots 0-16383: primary %2$s, replicas %1$s %3$s\n".formatted(all.toArray()),
                cluster("create", all).exited(0).out());
        assertEquals("OK", all.get(1).text("SET", "new", "value"));

        new Cluster(new NodeGroup(all)).failOver(all.get(2));
        awaitText("quorum_state:ok", () -> all.get(2).text("INFO", "replication"));
        for (String key : List.of(LOW, HIGH)) {
            assertEquals(key, all.get(2).text("GET", key));
        }
    }

    @Test
    @Tag("full")
    void createAcceptsABackupWithKeysInAllSlots() throws IOException {
        Map<Integer, String> keys = new HashMap<>();
        for (int i = 0; keys.size() < KeySlot.COUNT; i++) {
            keys.putIfAbsent(KeySlot.of(("k" + i).getBytes(StandardCharsets.US_ASCII)), "k" + i);
        }
        List<Node> all = List.of(restored(backup(keys.values().toArray(String[]::new))), empty());
        List<Node> overlapping = List.of(all.get(0), restored(backup(LOW)));
        refuses(cluster("create", overlapping, "--shards", 2), "overlap (count: 1, first: 3300)");
        refuses(join(layout("%s %s\n%s", all.get(0), all.get(1), overlapping.get(1)), all.get(1)), "overlap");

        cluster("create", all).exited(0);
        awaitText("keys=16384,", () -> all.get(1).text("INFO", "keyspace"));
    }

    @Test
    @Tag("full")
    void createsSeveralShardsOnlyIfNoBackupIsMissing() throws IOException {
        // The order differs from that of the slots, and the last backup has no keys.
        List<Node> all = new ArrayList<>();
        for (Node first : List.of(restored(backup(HIGH)), empty(), restored(backup(LOW)), restored(backup()))) {
            all.addAll(List.of(first, empty()));
        }
        Node missing = all.get(2);
        refuses(cluster("create", all, "--shards", 4), "no backup", "--empty-shard " + missing);
        Path layout = layout("%s %s\n".repeat(4), all.toArray());
        for (Node node : all.subList(0, 2)) {
            refuses(join(layout, node), "--empty-shard " + missing);
        }
        refuses(join(layout, all.get(0), "--empty-shard", all.get(4)), "--empty-shard " + missing);
        refuses(join(layout, all.get(0), "--empty-shard", "127.0.0.1:1"), "is not one of the nodes");
        assertUnchanged(all);

        assertEquals(
                """
                slots 15495: primary %s, replicas %s
                slots 4096-8191: primary %s, replicas %s
                slots 0-4095 8192-12287: primary %s, replicas %s
                slots 12288-15494 15496-16383: primary %s, replicas %s
                """.formatted(all.toArray()),
                cluster("create", all, "--shards", 4, "--empty-shard", missing)
                        .exited(0)
                        .out());
        assertEquals(HIGH, all.get(0).text("GET", HIGH));
        assertEquals(LOW, all.get(4).text("GET", LOW));
    }

    @Test
    void refusesAClusterThatLacksTheBackupOfAShard() throws IOException {
        List<Node> original = new ArrayList<>();
        for (String archive : List.of("low", "high")) {
            original.addAll(testbed.startClusterNodes(
                    1, "--archive-dir", directory.resolve(archive).toString()));
        }
        cluster("create", original, "--shards", 2).exited(0);
        original.get(0).text("SET", LOW, LOW); // the other shard has no keys, and no WAL
        for (Node node : original) {
            Await.await(
                    "a base backup",
                    () -> CommandRun.of("backup", "flush", "-p", node.port()).status() == 0);
        }

        Node alone = restoredAlone("low");
        String missing = "--give-up-slots 8192-16383";
        refuses(cluster("create", List.of(alone)), missing);
        refuses(join(layout("%s", alone), alone), missing);
        refuses(cluster("create", List.of(alone), "--give-up-slots", "8193-16383"), missing);
        Node added = testbed.startClusterNodes(1).get(0);
        refuses(cluster("create", List.of(alone, added), "--shards", 2, "--empty-shard", added), missing);
        assertUnchanged(List.of(alone, added));
        cluster("create", List.of(alone), "--give-up-slots", "8192-9000,9001-16383")
                .exited(0);
        assertEquals(LOW, alone.text("GET", LOW));

        cluster("create", List.of(restoredAlone("low"), restoredAlone("high")), "--shards", 2)
                .exited(0);
    }

    @Test
    void aLongRangeWithoutKeysRevealsAMissingShardIfTheBackupRecordsNoSlots() throws IOException {
        String[] keys = IntStream.range(0, 400).mapToObj(i -> "k" + i).toArray(String[]::new);
        String[] low = Stream.of(keys)
                .filter(key -> KeySlot.of(key.getBytes(StandardCharsets.US_ASCII)) < KeySlot.COUNT / 2)
                .toArray(String[]::new);
        refuses(cluster("create", List.of(restored(backup(low)))), "--give-up-slots 81", "-16383");

        BitSet empty = SlotRanges.of("0-16383");
        Stream.of(keys).forEach(key -> empty.clear(KeySlot.of(key.getBytes(StandardCharsets.US_ASCII))));
        assertEquals(new BitSet(), SlotRanges.improbableGaps(empty, KeySlot.COUNT - empty.cardinality()));
    }

    private Node restoredAlone(String archive) throws IOException {
        Path data = Files.createTempDirectory(directory, "data");
        CommandRun.of("backup", "restore", directory.resolve(archive), data).exited(0);
        return testbed.startClusterNodes(1, "--dir", data.toString()).get(0);
    }

    @Test
    void refusesOverlappingSlotsAndTwoBackupsInAShard() throws IOException {
        List<Node> all = List.of(restored(backup(LOW, HIGH)), restored(backup(HIGH)));
        refuses(cluster("create", all, "--shards", 2), all.get(1).address(), "overlap (count: 1, first: 15495)");
        refuses(join(layout("%s\n%s", all.toArray()), all.get(0)), "overlap");
        refuses(cluster("create", all), "are in one shard");
        refuses(join(layout("%s %s", all.toArray()), all.get(0)), "are in one shard");
        assertUnchanged(all);
    }

    private CommandRun seed(Path archive, Path data, Path layout, String node, int timeout) {
        return CommandRun.of("backup", "seed", archive, data, "--layout", layout, "--node", node, "--timeout", timeout);
    }

    @Test
    void seedsOnlyTheFirstNodeOfAShardWhosePeersAreNew() throws IOException {
        Path archive = backup(LOW);
        Path data = directory.resolve("data");
        String self = "127.0.0.1:" + FreePort.find();
        String absent = "127.0.0.1:" + FreePort.find();
        Node fresh = empty();
        Node other = empty();
        Node filled = restored(archive);
        List<Node> formed = List.of(empty(), empty());
        cluster("create", formed).exited(0);

        Map<String, String> objections = Map.of(
                fresh + " " + self, "not the first one",
                self + " " + absent + " " + filled, filled + " holds data",
                self + " " + absent + " " + formed.get(1), "belongs to a group or a cluster",
                self + " " + fresh + "\n" + absent + " " + formed.get(1), "belongs to a group or a cluster");
        for (Map.Entry<String, String> objection : objections.entrySet()) {
            String out = seed(archive, data, layout("%s", objection.getKey()), self, 180)
                    .exited(0)
                    .out();
            assertTrue(out.startsWith("not restoring: ") && out.contains(objection.getValue()), out);
        }
        for (String format : List.of("%s %s %s", "%s %s\n" + other + " %s")) {
            CommandRun waiting = seed(archive, data, layout(format, self, fresh, absent), self, 1);
            assertTrue(waiting.exited(1).messages().contains("timed out after 1 s"), waiting::toString);
        }
        CommandRun.of("backup", "seed", archive, data, "--node", self).exited(2).assertOneLine("need each other");
        assertFalse(Files.exists(data));

        // The first nodes of the other shards have been restored, or are still restoring.
        Path layout = layout("%s %s\n%s %s\n%s", self, fresh, filled, other, absent);
        assertTrue(seed(archive, data, layout, self, 180).exited(0).out().startsWith("1 keys of "));
        assertTrue(seed(archive, data, layout, self, 180).exited(0).out().contains("is a data directory already"));

        Path foreign = Files.createDirectory(directory.resolve("foreign"));
        Files.writeString(foreign.resolve("notes"), "");
        CommandRun.of("backup", "seed", archive, foreign).exited(1).assertOneLine("is not empty");
    }

    private CommandRun seedReplica(Path archive, Path data, Path layout, String node) {
        return CommandRun.of("backup", "seed", archive, data, "--as-replica", "--layout", layout, "--node", node)
                .exited(0);
    }

    /** Without min-replicas-to-ack, nothing but its role keeps the new node from deleting the expired key. */
    @ParameterizedTest
    @ValueSource(strings = {"0", "1"})
    @Tag("full")
    void aSeededReplicaTakesNoSlotsAndJoinsWithAPartialResync(String acks) throws IOException {
        List<Node> all = new ArrayList<>(testbed.startClusterNodes(2, "--min-replicas-to-ack", acks));
        cluster("create", all).exited(0);
        Node primary = all.get(0);
        primary.text("DEBUG", "SET-ACTIVE-EXPIRE", 0);
        primary.text("SET", LOW, "old");
        primary.text("SET", HIGH, "expired", "PX", 1);
        CommandRun.of("backup", "take", directory.resolve("127"), "-p", primary.port())
                .exited(0);
        primary.text("SET", LOW, "new");
        String fullResyncs = Await.field(primary.text("INFO", "stats"), "sync_full");

        Path data = directory.resolve("data");
        String self = "127.0.0.1:" + FreePort.find();
        Path layout = layout("%s %s %s", self, all.get(1), primary);
        // The command does nothing if a stalled primary takes more than a few seconds to reply.
        awaitText(
                "2 keys of ",
                () -> seedReplica(directory.resolve("{primary}"), data, layout, self)
                        .out());
        assertTrue(seedReplica(directory.resolve("{primary}"), data, layout, self)
                .out()
                .contains("is a data directory already"));
        Node node = testbed.startClusterNodes(1, "--min-replicas-to-ack", acks, "--dir", data.toString())
                .get(0);
        assertTrue(node.text("INFO").contains("repl_standby:1"));
        try (RespClient client = new RespClient(node.port())) {
            assertTrue(client.text("CLUSTER", "INFO").contains("cluster_slots_assigned:0"));
            String refusal = String.valueOf(client.call("CLUSTER", "ADDSLOTS", 1));
            assertTrue(refusal.contains("restored as a replica"), refusal);
            assertTrue(String.valueOf(client.call("FLUSHALL")).contains("READONLY"));
        }

        all.add(node);
        join(layout("%s %s %s", all.toArray()), node).exited(0);
        Await.awaitInSync(() -> primary.text("INFO", "replication"), () -> node.text("INFO", "replication"));
        assertEquals(fullResyncs, Await.field(primary.text("INFO", "stats"), "sync_full"));
        if (acks.equals("1")) {
            awaitText("quorum_members:3", () -> primary.text("INFO", "replication"));
        }
        new Cluster(new NodeGroup(all)).failOver(node);
        assertEquals("new", node.text("GET", LOW));
        assertFalse(Files.exists(data.resolve("gen-000001/standby")));
    }

    @Test
    void aResetEmptiesANodeThatWasRestoredAsAReplica() throws IOException {
        Path data = directory.resolve("data");
        CommandRun.of("backup", "restore", backup(LOW), data, "--as-replica").exited(0);
        Node node = testbed.startClusterNodes(1, "--dir", data.toString()).get(0);
        node.text("CLUSTER", "RESET");
        Await.await("the keys are deleted", () -> !node.text("INFO", "keyspace").contains("db0"));
        try (RespClient client = new RespClient(node.port())) {
            awaitText("OK", () -> String.valueOf(client.call("CLUSTER", "ADDSLOTS", 1)));
        }
    }

    @Test
    void aReplicaThatCannotBeSeededStartsEmpty() throws IOException {
        List<Node> formed = List.of(empty(), empty());
        cluster("create", formed).exited(0);
        formed.get(0).text("SET", LOW, "value");
        Path archive = backup(LOW);
        try (Stream<Path> files = Files.list(archive.resolve("rows"))) {
            Path unreadable = files.findFirst().orElseThrow();
            Files.delete(unreadable);
            Files.createDirectory(unreadable);
        }
        Path data = directory.resolve("data");
        String self = "127.0.0.1:" + FreePort.find();
        Map<Node, String> reasons =
                Map.of(formed.get(0), "will start with a full resync", formed.get(1), "no running primary");
        for (Map.Entry<Node, String> reason : reasons.entrySet()) {
            // A stalled primary counts as absent, so the attempt may have to be repeated.
            awaitText(reason.getValue(), () -> {
                CommandRun.of("backup", "restore", archive, data, "--as-replica")
                        .exited(1);
                assertTrue(Files.exists(data.resolve("LOADING")));
                return seedReplica(archive, data, layout("%s %s", self, reason.getKey()), self)
                        .out();
            });
            try (Stream<Path> left = Files.list(data)) {
                assertEquals(List.of(), left.toList());
            }
        }
    }

    /** The Sentinels may still name the new node as the primary, and it must not start with outdated data then. */
    @Test
    @Variant
    void doesNotSeedFromAMemberThatHasWonNoElection() throws IOException {
        NodeGroup group = testbed.add(3, IN_PROCESS, "--min-replicas-to-ack", "1");
        Node primary = group.get(0).start("--repl-diskless-sync-delay", "0");
        group.get(1).startAsReplicaOf(primary);
        Node member = group.get(2).startAsReplicaOf(primary);
        for (String field : List.of("counting_replicas:2", "quorum_members:3", "quorum_changing:0")) {
            awaitText(field, () -> primary.text("INFO", "replication"));
        }
        primary.text("SET", LOW, "value");
        Await.awaitInSync(() -> primary.text("INFO", "replication"), () -> member.text("INFO", "replication"));
        member.text("REPLICAOF", "NO", "ONE");
        awaitText("quorum_state:electing", () -> member.text("INFO", "replication"));

        String self = "127.0.0.1:" + FreePort.find();
        CommandRun run = seedReplica(backup(LOW), directory.resolve("data"), layout("%s %s", self, member), self);
        assertTrue(run.out().contains("no running primary"), run::toString);
    }

    @Test
    @Variant
    void doesNotSeedNextToAGroupWithoutKeys() throws IOException {
        Node peer = testbed.add(IN_PROCESS, "--min-replicas-to-ack", "1").start();
        testbed.add(IN_PROCESS).startAsReplicaOf(peer);
        awaitText("counting_replicas:1", () -> peer.text("INFO", "replication"));
        String self = "127.0.0.1:" + FreePort.find();
        assertEquals(
                "not restoring: " + peer + " belongs to a group or a cluster\n",
                seed(backup(LOW), directory.resolve("data"), layout("%s %s", self, peer), self, 180)
                        .exited(0)
                        .out());
    }
}
