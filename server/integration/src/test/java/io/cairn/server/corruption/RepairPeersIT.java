package io.cairn.server.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.DataDirectory;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that REPAIR points to every node that may have the unreadable keys, and follows the runbook for two. */
final class RepairPeersIT {
    private static final int KEYS = 1000;

    @TempDir
    private Path directory;

    private static String value(int number) {
        byte[] bytes = new byte[100];
        new Random(number).nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    private static String key(int number) {
        return "key:" + (10_000 + number);
    }

    private static void fill(RespClient client) throws IOException {
        List<String> command = new ArrayList<>(List.of("MSET"));
        for (int i = 0; i < KEYS; i++) {
            command.addAll(List.of(key(i), value(i)));
        }
        Await.await("a write is accepted", () -> "OK".equals(client.call(command.toArray())));
    }

    private RunningServer start(String name, String... more) throws IOException {
        List<String> all =
                new ArrayList<>(List.of("--dir", directory.resolve(name).toString()));
        all.addAll(List.of(more));
        return RunningServer.start(all.toArray(String[]::new));
    }

    private void corrupt(String name, int number) throws IOException {
        Flips.flip(directory.resolve(name), value(number).substring(50, 70));
    }

    private void assertRefusedAfterARestart(String name, String... peers) throws IOException {
        corrupt(name, 500);
        try (RunningServer server = start(name);
                RespClient client = new RespClient(server.port())) {
            server.scrub();
            String reply = String.valueOf(client.call("REPAIR"));
            for (String peer : peers) {
                assertTrue(reply.contains("may have an intact copy") && reply.contains(peer), reply);
            }
            assertTrue(Flips.repair(client, "REPAIR", "FORCE") > 0);
        }
    }

    @Test
    void pointsToStoppedReplicasFollowersAndFormerPrimaries() throws IOException {
        int primaryPort;
        int replicaPort;
        try (RunningServer primary = start("primary");
                RespClient writer = new RespClient(primary.port());
                RunningServer replica = start("replica", "--replicaof", "127.0.0.1 " + primary.port());
                RespClient reader = new RespClient(replica.port());
                RunningServer follower =
                        start("follower", "--replicaof", "127.0.0.1 " + primary.port(), "--backup-follower", "yes");
                RespClient archiver = new RespClient(follower.port())) {
            primaryPort = primary.port();
            replicaPort = replica.port();
            fill(writer);
            Await.awaitInSync(writer, reader);
            Await.awaitInSync(writer, archiver);
            reader.succeed("REPLICAOF", "NO", "ONE");
        }
        assertRefusedAfterARestart("primary", "replica at 127.0.0.1:" + replicaPort, "backup follower at 127.0.0.1");
        assertRefusedAfterARestart("replica", "former primary at 127.0.0.1:" + primaryPort);
    }

    @Test
    void assumesAPeerIfTheirListIsCorrupt() throws IOException {
        try (RunningServer server = start("primary");
                RespClient client = new RespClient(server.port())) {
            fill(client);
        }
        Files.write(directory.resolve("primary/PEERS"), new byte[] {0, -1, '\r', 7});
        assertRefusedAfterARestart("primary", "node at ?");
    }

    /** @param isResyncTried whether the operator has first applied the remedy for a single corrupt replica */
    @ParameterizedTest
    @CsvSource({"0,true", "1,false"})
    @Tag("full")
    void theRunbookForTwoCorruptNodesLosesNoKey(String acks, boolean isResyncTried) throws IOException {
        String port = Integer.toString(FreePort.find());
        String[] ofPrimary = {"--port", port, "--min-replicas-to-ack", acks};
        String[] ofReplica = {"--replicaof", "127.0.0.1 " + port, "--min-replicas-to-ack", acks};
        try (RunningServer primary = start("primary", ofPrimary);
                RespClient writer = new RespClient(primary.port());
                RunningServer replica = start("replica", ofReplica);
                RespClient reader = new RespClient(replica.port())) {
            fill(writer);
            Await.awaitInSync(writer, reader);
        }
        corrupt("primary", 500);
        corrupt("replica", 100);
        try (RunningServer primary = start("primary", ofPrimary);
                RespClient writer = new RespClient(primary.port());
                RunningServer replica = start("replica", ofReplica);
                RespClient reader = new RespClient(replica.port())) {
            Await.awaitInSync(writer, reader);
            primary.scrub();
            replica.scrub();
            if (isResyncTried) {
                reader.succeed("REPLICAOF", "127.0.0.1", port);
                Await.awaitInfo(reader, "master_link_status:down");
            }

            writer.succeed("CONFIG", "SET", "min-replicas-to-ack", 0);
            Await.awaitText("may have an intact copy", () -> String.valueOf(writer.call("REPAIR")));
            assertTrue(Flips.repair(writer, "REPAIR", "FORCE") > 0);
            assertNull(writer.call("GET", key(500)));
            Await.awaitInfo(reader, "corrupt_files:0");
            Await.awaitInfo(reader, "master_link_status:up");
            writer.succeed("CONFIG", "SET", "min-replicas-to-ack", acks);

            copyLostKeys(writer);
            Await.awaitInSync(writer, reader);
            for (int i = 0; i < KEYS; i++) {
                assertEquals(value(i), reader.text("GET", key(i)));
            }
        }
    }

    private void copyLostKeys(RespClient writer) throws IOException {
        DataDirectory ofReplica = DataDirectory.unlocked(directory.resolve("replica"));
        Await.await("the old data is kept", () -> !ofReplica.replaced().isEmpty());
        Files.move(ofReplica.replaced().get(0), directory.resolve("recovered"));
        String report = Files.readString(Path.of(Await.field(writer.text("INFO", "persistence"), "repair_detail")));
        Flips.salvage(directory.resolve("recovered"), directory.resolve("salvaged"));
        LossReport lost = new LossReport(report);
        try (RunningServer recovered = start("salvaged");
                RespClient source = new RespClient(recovered.port())) {
            for (Object found : source.list("KEYS", "*")) {
                String name = new String((byte[]) found, StandardCharsets.ISO_8859_1);
                if (lost.covers(new ShopData.Key(0, name))) {
                    Object payload = source.succeed("DUMP", name);
                    Await.await(
                            "a write is accepted",
                            () -> !String.valueOf(writer.call("RESTORE", name, 0, payload))
                                    .contains("NOREPLICAS"));
                }
            }
        }
    }
}
