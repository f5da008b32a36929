package io.cairn.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.FreePort;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.tls.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Checks that replication over TLS resumes from its previous offset after either side is killed. */
@Tag("full")
class SecureReplicaIT {
    private static final int VALUE_BYTES = 500;
    private static final int KEYS = 20_000; // 10 MB, which are more than buffers take

    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    private Path dir;

    private Node start(String name, int securePort, String... more) throws IOException {
        List<String> directives = new ArrayList<>(TestAuthority.directives(dir, "server"));
        directives.addAll(List.of("--tls-port", Integer.toString(securePort), "--tls-replication", "yes"));
        directives.addAll(List.of(more));
        Path directory = Files.createDirectories(dir.resolve(name));
        return testbed.startOn(directory, directives);
    }

    private static void write(Node server, String prefix) throws IOException {
        String value = "v".repeat(VALUE_BYTES);
        try (RespClient client = server.connect()) {
            for (int i = 0; i < KEYS; i++) {
                client.send("SET", prefix + i, value);
                if (i % 1000 == 999) {
                    client.flush();
                    for (int j = 0; j < 1000; j++) {
                        client.receive();
                    }
                }
            }
        }
    }

    private static void awaitInSync(Node primary, Node replica, int keys) throws IOException {
        try (RespClient one = primary.connect();
                RespClient two = replica.connect()) {
            Await.awaitInSync(one, two);
            Await.await(keys + " keys", () -> Long.valueOf(keys).equals(two.call("DBSIZE")));
        }
    }

    @Test
    void resumesAfterEitherSideIsKilled() throws Exception {
        TestAuthority authority = new TestAuthority("Authority");
        authority.write(dir, "server", authority.issue("server"));
        int port = FreePort.find();
        int replicaPort = FreePort.find();
        String[] follows = {"--replicaof", "127.0.0.1 " + port};
        Node primary = start("primary", port);
        Node replica = start("replica", replicaPort, follows);
        try {
            write(primary, "first-");
            awaitInSync(primary, replica, KEYS);
            replica.kill();
            write(primary, "second-");
            replica = start("replica", replicaPort, follows);
            awaitInSync(primary, replica, 2 * KEYS);
            assertEquals("1", info(primary, "sync_partial_ok"));
            primary.kill();
            primary = start("primary", port);
            write(primary, "third-");
            awaitInSync(primary, replica, 3 * KEYS);
            assertEquals("0", info(primary, "sync_full"));
        } finally {
            primary.close();
            replica.close();
        }
    }

    private static String info(Node server, String field) throws IOException {
        try (RespClient client = server.connect()) {
            return Await.field(client.text("INFO", "stats"), field);
        }
    }
}
