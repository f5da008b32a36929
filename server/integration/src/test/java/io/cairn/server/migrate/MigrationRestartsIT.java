package io.cairn.server.migrate;

import static io.cairn.server.migrate.MigrateToolIT.assertPrints;
import static io.cairn.server.migrate.MigrateToolIT.migrate;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.NodeGroup;
import io.cairn.testing.nodes.Presets;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server that restarts during or right after a migration has its role and its data. */
class MigrationRestartsIT {
    private static final int KEYS = 20;

    /** Redis takes a second to write its file, far longer than a cut-over. */
    private static final String[] SLOW_SAVES = {"--rdb-key-save-delay", "50000"};

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node redis(String... directives) throws IOException {
        return testbed.add(Program.peer(PeerServer.INSTALLED), directives)
                .withConfigFile()
                .start();
    }

    private Node cairn(String... directives) throws IOException {
        return testbed.add(Program.IN_PROCESS, "--shutdown-timeout", "0")
                .with(directives)
                .start();
    }

    private Node cairnWithKeys() throws IOException {
        Node cairn = cairn();
        for (int i = 0; i < KEYS; i++) {
            cairn.text("SET", "key" + i, i);
        }
        return cairn;
    }

    private static void assertWayBackOutlastsACrash(Node cairn, Node redis) throws IOException {
        migrate("--cut-over", "--no-scan", cairn, redis).exited(0);
        redis.kill();
        assertTrue(redis.start().isPrimary());
        assertEquals((long) KEYS, redis.call("DBSIZE"));
    }

    @Test
    void wayBackWaitsForTheFirstAof() throws IOException {
        assertWayBackOutlastsACrash(cairnWithKeys(), redis(SLOW_SAVES));
    }

    @Test
    @Tag("full")
    void wayBackWaitsForTheFirstAofOfLaterReleases() throws IOException {
        for (PeerServer server : List.of(PeerServer.REDIS_8_6, PeerServer.VALKEY_9_1)) {
            assertWayBackOutlastsACrash(
                    cairnWithKeys(),
                    testbed.add(Program.peer(server), SLOW_SAVES)
                            .withConfigFile()
                            .start());
        }
    }

    @Test
    void wayBackSavesADisklessLoad() throws IOException {
        assertWayBackOutlastsACrash(
                cairnWithKeys(), redis("--appendonly no --save 3600 1 --repl-diskless-load swapdb".split(" ")));
    }

    @Test
    void wayBackEndsIfTheAofCannotBeWritten() throws IOException {
        Node cairn = cairnWithKeys();
        Node redis = redis();
        Files.createDirectory(redis.directory().resolve("appendonlydir/temp-appendonly.aof.manifest"));
        assertPrints(migrate("--cut-over", "--no-scan", cairn, redis).exited(1), "cannot write its AOF");
        assertEquals("OK", cairn.text("SET", "still", "the primary"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void targetRestartsAsAReplicaUntilTheCutOver(boolean isWayBack) throws IOException {
        Node source = isWayBack ? cairn() : redis();
        Node target = isWayBack ? redis() : cairn();
        source.text("SET", "counter", 1);
        migrate("--no-scan", source, target).exited(0);
        for (int i = 0; i < 2; i++) {
            target.kill();
            assertTrue(target.start().reply("INCR", "counter").contains("READONLY"));
        }
        source.text("INCR", "counter");

        migrate("--cut-over", "--no-scan", source, target).exited(0);
        target.stop();
        assertEquals(3L, target.start().call("INCR", "counter"));
        assertFalse(Files.exists(target.directory().resolve("REPLICAOF")));
    }

    @Test
    @Tag("full")
    void nodesOfAGroupRestartAsReplicasUntilTheyHaveJoined() throws IOException {
        Node old = redis();
        old.text("SET", "counter", 1);
        NodeGroup nodes = testbed.add(3, Program.IN_PROCESS, Presets.group(Presets.NEVER_MILLIS, Presets.patient(1)))
                .start();
        migrate("--no-scan", old, nodes.get(0), nodes.get(1), nodes.get(2)).exited(0);
        for (Node node : nodes) {
            node.kill();
            assertEquals("slave", node.start().field("role"));
        }

        migrate("--cut-over", "--no-scan", old, nodes.get(0), nodes.get(1), nodes.get(2))
                .exited(0);
        assertEquals(2L, nodes.get(0).call("INCR", "counter"));
        for (Node node : nodes) {
            Await.await(
                    "the end of the saved role",
                    () -> !Files.exists(node.directory().resolve("REPLICAOF")));
        }
    }

    @Test
    void saveRoleFailsIfTheConfigurationWouldOverrideTheRole() throws IOException {
        Node former = cairn();
        Node node = cairn("--replicaof", "127.0.0.1", "" + former.port());
        assertEquals("OK", node.text("SAVEROLE"));
        node.follow(cairn());
        String reply = node.reply("SAVEROLE");
        assertTrue(reply.contains("'replicaof 127.0.0.1 " + former.port() + "'"), reply);
        node.stop();
        node.start().awaitInfo("master_port:" + former.port());
        assertFalse(Files.exists(node.directory().resolve("REPLICAOF")));
    }

    @Test
    void savedRoleNeverDemotesAPrimaryAndIsNotGuessedIfCorrupt() throws IOException {
        Node primary = cairn();
        Node node = cairn();
        assertTrue(node.reply("SAVEROLE").contains("only for a replica"));
        node.follow(primary);
        node.text("SAVEROLE");
        node.stop();
        Path file = node.directory().resolve("REPLICAOF");
        byte[] saved = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(saved, saved.length - 2));
        assertTrue(assertThrows(IOException.class, node::start).toString().contains("REPLICAOF is corrupt"));

        Files.delete(file);
        node.start().stop();
        Files.write(file, saved); // as after a promotion by release 1.3
        assertTrue(node.start().isPrimary());
    }
}
