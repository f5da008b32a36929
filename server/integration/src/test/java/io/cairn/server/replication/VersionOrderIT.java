package io.cairn.server.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.PreviousRelease;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Relay;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.PeerServer;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends snapshots in version order to files, to Redis and Valkey, and between this release and the previous one. */
class VersionOrderIT {
    private static final int KEYS = 300;
    private static final int DATABASES = 3;

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private Node start(Program program) throws IOException {
        return testbed.add(program, "--repl-timeout", "100000").start();
    }

    /** Writes 3 MB. The names of the hashes descend, and their databases alternate. */
    private static Node filled(Node node) throws IOException {
        Random random = new Random(1);
        try (RespClient client = node.connect()) {
            for (int i = KEYS; i > 0; i--) {
                byte[] value = new byte[5000];
                client.succeed("SELECT", i % DATABASES);
                random.nextBytes(value);
                client.succeed("HSET", "hash:" + i, "field", value);
                random.nextBytes(value);
                client.succeed("SET", "string:" + i, value);
            }
        }
        return node;
    }

    private static void assertCopied(Node primary, Node replica) throws IOException {
        try (RespClient source = primary.connect();
                RespClient copy = replica.connect()) {
            Await.awaitInSync(source, copy);
            for (int db = 0; db < DATABASES; db++) {
                source.succeed("SELECT", db);
                copy.succeed("SELECT", db);
                assertEquals(source.call("DBSIZE"), copy.call("DBSIZE"));
                for (int i = db; i <= KEYS; i += DATABASES) {
                    assertEquals(
                            Endpoint.format(source.call("HGETALL", "hash:" + i)),
                            Endpoint.format(copy.call("HGETALL", "hash:" + i)));
                }
            }
        }
    }

    @Test
    void savesTheKeysThatHaveRowsLastInTheOrderOfTheirCreation() throws IOException {
        Node node = filled(start(Program.IN_PROCESS));
        assertEquals("OK", node.call("SAVE"));
        String file = Files.readString(node.directory().resolve("dump.rdb"), StandardCharsets.ISO_8859_1);
        int position = file.lastIndexOf("string:");
        for (int i = KEYS; i > 0; i--) {
            position = file.indexOf("hash:", position + 1);
            assertTrue(file.startsWith("hash:" + i, position), "hash:" + i);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"REDIS_8_6", "VALKEY_9_1"})
    @Tag("full")
    void otherServersLoadAlternatingDatabases(PeerServer server) throws IOException {
        Node primary = filled(start(Program.IN_PROCESS));
        Node replica = start(Program.peer(server));
        replica.follow(primary);
        assertCopied(primary, replica);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void resumesWithThePreviousReleaseOnEitherSide(boolean isPrimaryOlder) throws IOException {
        Node primary = filled(start(isPrimaryOlder ? PreviousRelease.program() : Program.IN_PROCESS));
        Node replica = start(isPrimaryOlder ? Program.IN_PROCESS : PreviousRelease.program());
        Relay link = interrupted(primary, replica);
        link.cut();
        link.forwardAll();
        assertCopied(primary, replica);
        assertEquals("1", replica.field("link_full_resumed"));
        CommandRun.of("check-replicas", "-p", primary.port()).exited(0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void completesAfterTheReplicaHasChangedItsRelease(boolean isUpgrade) throws IOException {
        Node primary = filled(start(Program.IN_PROCESS));
        Node replica = start(isUpgrade ? PreviousRelease.program() : Program.CAIRN);
        interrupted(primary, replica);
        replica.kill();
        replica.program(isUpgrade ? Program.CAIRN : PreviousRelease.program()).startAsReplicaOf(primary);
        assertCopied(primary, replica);
        assertTrue(!isUpgrade || replica.field("link_full_resumed").equals("1"), replica.info());
    }

    private Relay interrupted(Node primary, Node replica) throws IOException {
        Relay link = testbed.closeLater(Relay.metered(primary.port()));
        replica.call("REPLICAOF", "127.0.0.1", link.port());
        link.forward(2_500_000);
        Await.await(
                "most of the snapshot",
                () -> replica.field("master_sync_read_bytes").matches("24[0-9]{5}"));
        return link;
    }
}
