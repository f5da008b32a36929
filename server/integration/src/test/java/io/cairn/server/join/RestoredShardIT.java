package io.cairn.server.join;

import static io.cairn.server.join.Nodes.call;
import static io.cairn.server.join.Nodes.cluster;
import static io.cairn.testing.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.KeySlot;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the creation of shards from restored nodes, and {@code cairn backup seed}. */
class RestoredShardIT {
    private static final String LOW = "b"; // in slot 3300
    private static final String HIGH = "a"; // in slot 15495

    private final Nodes nodes = new Nodes();

    @TempDir
    Path directory;

    @AfterEach
    void stop() throws IOException {
        nodes.close();
    }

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

    private String restored(Path archive) throws IOException {
        Path data = Files.createTempDirectory(directory, "data");
        CommandRun.of("backup", "restore", archive, data).exited(0);
        return nodes.start(1, "--min-replicas-to-ack", "1", "--dir", data.toString())
                .get(0);
    }

    private String empty() throws IOException {
        return nodes.start(1, "--min-replicas-to-ack", "1").get(0);
    }

    /** Writes a layout file, in which each %s stands for the next address. */
    private Path layout(String shape, Object... addresses) throws IOException {
        String text = shape;
        for (Object address : addresses) {
            text = text.replaceFirst("%s", address.toString());
        }
        return Files.writeString(directory.resolve("layout"), text);
    }

    private static CommandRun join(Path layout, String node, Object... options) {
        return CommandRun.of(
                Stream.concat(Stream.of("join", "--layout", layout, "--timeout", 180, node), Stream.of(options))
                        .toArray());
    }

    private static void refuses(CommandRun run, String... reasons) {
        assertTrue(Stream.of(reasons).allMatch(run.exited(1).messages()::contains), run::toString);
    }

    private static void assertUnchanged(List<String> all) throws IOException {
        for (String node : all) {
            String info = call(node, "CLUSTER", "INFO");
            assertTrue(info.matches("(?s).*cluster_slots_assigned:[012]\r.*cluster_known_nodes:1\r.*"), info);
        }
    }

    @Test
    void joinFormsAShardAroundTheRestoredNode() throws IOException {
        List<String> all = List.of(empty(), restored(backup(LOW, HIGH)), empty());
        Path layout = layout("%s %s %s", all.toArray());
        for (String node : all) {
            join(layout, node).exited(0);
        }
        awaitText("counting_replicas:2", () -> call(all.get(1), "INFO", "replication"));
        assertEquals(
                "slots 0-16383: primary %2$s, replicas %1$s %3$s\n".formatted(all.toArray()),
                cluster("create", all).exited(0).out());
        assertEquals("OK", call(all.get(1), "SET", "new", "value"));

        nodes.promote(all.get(2));
        awaitText("quorum_state:ok", () -> call(all.get(2), "INFO", "replication"));
        for (String key : List.of(LOW, HIGH)) {
            assertEquals(key, call(all.get(2), "GET", key));
        }
    }

    @Test
    void createAcceptsABackupWithKeysInAllSlots() throws IOException {
        Map<Integer, String> keys = new HashMap<>();
        for (int i = 0; keys.size() < KeySlot.COUNT; i++) {
            keys.putIfAbsent(KeySlot.of(("k" + i).getBytes(StandardCharsets.US_ASCII)), "k" + i);
        }
        List<String> all = List.of(restored(backup(keys.values().toArray(String[]::new))), empty());
        List<String> overlapping = List.of(all.get(0), restored(backup(LOW)));
        refuses(cluster("create", overlapping, "--shards", 2), "overlap (count: 1, first: 3300)");
        refuses(join(layout("%s %s\n%s", all.get(0), all.get(1), overlapping.get(1)), all.get(1)), "overlap");

        cluster("create", all).exited(0);
        awaitText("keys=16384,", () -> call(all.get(1), "INFO", "keyspace"));
    }

    @Test
    void createsSeveralShardsOnlyIfNoBackupIsMissing() throws IOException {
        // The order differs from that of the slots, and the last backup has no keys.
        List<String> all = new ArrayList<>();
        for (String first : List.of(restored(backup(HIGH)), empty(), restored(backup(LOW)), restored(backup()))) {
            all.addAll(List.of(first, empty()));
        }
        String missing = all.get(2);
        refuses(cluster("create", all, "--shards", 4), "no backup", "--empty-shard " + missing);
        Path layout = layout("%s %s\n".repeat(4), all.toArray());
        for (String node : all.subList(0, 2)) {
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
        assertEquals(HIGH, call(all.get(0), "GET", HIGH));
        assertEquals(LOW, call(all.get(4), "GET", LOW));
    }

    @Test
    void refusesOverlappingSlotsAndTwoBackupsInAShard() throws IOException {
        List<String> all = List.of(restored(backup(LOW, HIGH)), restored(backup(HIGH)));
        refuses(cluster("create", all, "--shards", 2), all.get(1), "overlap (count: 1, first: 15495)");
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
        String fresh = empty();
        String other = empty();
        String filled = restored(archive);
        List<String> formed = List.of(empty(), empty());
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
    void aSeededReplicaTakesNoSlotsAndJoinsWithAPartialResync(String acks) throws IOException {
        List<String> all = new ArrayList<>(nodes.start(2, "--min-replicas-to-ack", acks));
        cluster("create", all).exited(0);
        String primary = all.get(0);
        call(primary, "DEBUG", "SET-ACTIVE-EXPIRE", 0);
        call(primary, "SET", LOW, "old");
        call(primary, "SET", HIGH, "expired", "PX", 1);
        CommandRun.of("backup", "take", directory.resolve("127"), "-p", Nodes.port(primary))
                .exited(0);
        call(primary, "SET", LOW, "new");
        String fullResyncs = Await.field(call(primary, "INFO", "stats"), "sync_full");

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
        String node = nodes.start(1, "--min-replicas-to-ack", acks, "--dir", data.toString())
                .get(0);
        assertTrue(call(node, "INFO").contains("repl_standby:1"));
        try (RespClient client = new RespClient(Nodes.port(node))) {
            assertTrue(client.text("CLUSTER", "INFO").contains("cluster_slots_assigned:0"));
            String refusal = String.valueOf(client.call("CLUSTER", "ADDSLOTS", 1));
            assertTrue(refusal.contains("restored as a replica"), refusal);
            assertTrue(String.valueOf(client.call("FLUSHALL")).contains("READONLY"));
        }

        all.add(node);
        join(layout("%s %s %s", all.toArray()), node).exited(0);
        Await.awaitInSync(() -> call(primary, "INFO", "replication"), () -> call(node, "INFO", "replication"));
        assertEquals(fullResyncs, Await.field(call(primary, "INFO", "stats"), "sync_full"));
        if (acks.equals("1")) {
            awaitText("quorum_members:3", () -> call(primary, "INFO", "replication"));
        }
        nodes.promote(node);
        assertEquals("new", call(node, "GET", LOW));
        assertFalse(Files.exists(data.resolve("gen-000001/standby")));
    }

    @Test
    void aResetEmptiesANodeThatWasRestoredAsAReplica() throws IOException {
        Path data = directory.resolve("data");
        CommandRun.of("backup", "restore", backup(LOW), data, "--as-replica").exited(0);
        String node = nodes.start(1, "--dir", data.toString()).get(0);
        call(node, "CLUSTER", "RESET");
        Await.await(
                "the keys are deleted", () -> !call(node, "INFO", "keyspace").contains("db0"));
        try (RespClient client = new RespClient(Nodes.port(node))) {
            awaitText("OK", () -> String.valueOf(client.call("CLUSTER", "ADDSLOTS", 1)));
        }
    }

    @Test
    void aReplicaThatCannotBeSeededStartsEmpty() throws IOException {
        List<String> formed = List.of(empty(), empty());
        cluster("create", formed).exited(0);
        call(formed.get(0), "SET", LOW, "value");
        Path archive = backup(LOW);
        try (Stream<Path> files = Files.list(archive.resolve("rows"))) {
            Path unreadable = files.findFirst().orElseThrow();
            Files.delete(unreadable);
            Files.createDirectory(unreadable);
        }
        Path data = directory.resolve("data");
        String self = "127.0.0.1:" + FreePort.find();
        Map<String, String> reasons =
                Map.of(formed.get(0), "will start with a full resync", formed.get(1), "no running primary");
        for (Map.Entry<String, String> reason : reasons.entrySet()) {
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
    void doesNotSeedFromAMemberThatHasWonNoElection() throws IOException {
        RunningServer server = RunningServer.start("--min-replicas-to-ack", "1", "--repl-diskless-sync-delay", "0");
        String primary = nodes.add(server);
        String[] replica = {"--min-replicas-to-ack", "1", "--replicaof", "127.0.0.1 " + server.port()};
        nodes.add(RunningServer.start(replica));
        String member = nodes.add(RunningServer.start(replica));
        for (String field : List.of("counting_replicas:2", "quorum_members:3", "quorum_changing:0")) {
            awaitText(field, () -> call(primary, "INFO", "replication"));
        }
        call(primary, "SET", LOW, "value");
        Await.awaitInSync(() -> call(primary, "INFO", "replication"), () -> call(member, "INFO", "replication"));
        call(member, "REPLICAOF", "NO", "ONE");
        awaitText("quorum_state:electing", () -> call(member, "INFO", "replication"));

        String self = "127.0.0.1:" + FreePort.find();
        CommandRun run = seedReplica(backup(LOW), directory.resolve("data"), layout("%s %s", self, member), self);
        assertTrue(run.out().contains("no running primary"), run::toString);
    }

    @Test
    void doesNotSeedNextToAGroupWithoutKeys() throws IOException {
        RunningServer primary = RunningServer.start("--min-replicas-to-ack", "1");
        String peer = nodes.add(primary);
        nodes.add(RunningServer.start("--replicaof", "127.0.0.1 " + primary.port()));
        awaitText("counting_replicas:1", () -> call(peer, "INFO", "replication"));
        String self = "127.0.0.1:" + FreePort.find();
        assertEquals(
                "not restoring: " + peer + " belongs to a group or a cluster\n",
                seed(backup(LOW), directory.resolve("data"), layout("%s %s", self, peer), self, 180)
                        .exited(0)
                        .out());
    }
}
