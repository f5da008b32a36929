package io.cairn.server.replication;

import static io.cairn.testing.peer.Await.await;
import static io.cairn.testing.peer.Await.awaitInfo;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.crash.CrashedState;
import io.cairn.server.crash.DirectoryHealth;
import io.cairn.server.differential.Peer;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests a replica that receives a command that fails locally or is unknown. */
class UnrunnableCommandIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path path;

    private Node start(String... directives) throws IOException {
        List<String> all = new ArrayList<>(CrashedState.DIRECTIVES);
        all.addAll(List.of(directives));
        return testbed.startOn(path.resolve("replica"), all);
    }

    private static String info(RespClient client) throws IOException {
        return client.text("INFO", "replication");
    }

    private static void awaitValue(RespClient client, String key, String value) throws IOException {
        await(key + " is there", () -> client.call("GET", key) instanceof byte[]);
        assertEquals(value, client.text("GET", key));
    }

    /** Has the primary send its replicas what it does not run itself. */
    private static void replicate(RespClient primary, Object... command) throws IOException {
        List<Object> words = new ArrayList<>(List.of("DEBUG", "REPLICATE"));
        words.addAll(List.of(command));
        primary.succeed(words.toArray());
    }

    @AfterEach
    void directoriesAreHealthy() throws IOException {
        DirectoryHealth.requireAll(path);
    }

    @Test
    void aCacheReportsDivergenceAndContinuesUntilAFullResync() throws Exception {
        try (Peer primary = Peer.startInstalled();
                RespClient writes = new RespClient(primary.port())) {
            String port = Integer.toString(primary.port());
            writes.succeed("SET", "text", "1");
            try (Node replica = start("--replicaof", "127.0.0.1", port, "--replica-protect-data", "no");
                    RespClient reads = replica.connect()) {
                awaitInfo(reads, "master_link_status:up");
                assertFalse(info(reads).contains("diverged"));
                replicate(writes, "MULTI");
                replicate(writes, "SET", "one", "1");
                replicate(writes, "LPUSH", "text", "element");
                replicate(writes, "SET", "other", "2");
                replicate(writes, "EXEC");
                writes.succeed("SET", "behind", "3");
                awaitValue(reads, "behind", "3");
                assertEquals("1", reads.text("GET", "one"));
                assertEquals("2", reads.text("GET", "other"));
                awaitInfo(reads, "diverged_command:LPUSH");
                awaitInfo(reads, "diverged_reason:WRONGTYPE");
                awaitInfo(reads, "master_link_status:up");
                assertTrue(reads.text("INFO", "stats").contains("unexpected_error_replies:1"));
                replica.kill();
            }
            // Whatever is configured now, the log is run to the same result.
            try (Node replica = start(
                            "--replicaof",
                            "127.0.0.1",
                            port,
                            "--replica-protect-data",
                            "no",
                            "--propagation-error-behavior",
                            "panic");
                    RespClient reads = replica.connect()) {
                awaitInfo(reads, "master_link_status:up");
                awaitInfo(reads, "diverged_command:LPUSH");
                assertEquals("3", reads.text("GET", "behind"));
                reads.succeed("REPLICAOF", "127.0.0.1", port);
                awaitInfo(reads, "link_full_resyncs:1");
                awaitInfo(reads, "master_link_status:up");
                assertFalse(info(reads).contains("diverged"));
                assertEquals(0L, reads.call("EXISTS", "one", "other"), "the primary has never run them");
            }
        }
    }

    @Test
    void stopsAtTheCommandIfConfigured() throws Exception {
        try (Peer primary = Peer.startInstalled();
                RespClient writes = new RespClient(primary.port());
                Node replica = start(
                        "--replicaof",
                        "127.0.0.1",
                        Integer.toString(primary.port()),
                        "--propagation-error-behavior",
                        "panic-on-replicas");
                RespClient reads = replica.connect()) {
            writes.succeed("SET", "text", "1");
            awaitValue(reads, "text", "1");
            replicate(writes, "LPUSH", "text", "element");
            awaitInfo(reads, "apply_stopped_command:LPUSH");
            assertFalse(info(reads).contains("diverged"));
        }
    }

    @Test
    @Tag("full")
    void staysStoppedAfterARestartAndKeepsAppliedWritesAsAPrimary() throws Exception {
        try (Peer primary = Peer.startInstalled("--rename-command", "APPEND", "STRANGE");
                RespClient writes = new RespClient(primary.port())) {
            String[] replicaOf = {"--replicaof", "127.0.0.1", Integer.toString(primary.port())};
            writes.succeed("SET", "before", "1");
            try (Node replica = start(replicaOf);
                    RespClient reads = replica.connect()) {
                awaitInfo(reads, "master_link_status:up");
                writes.succeed("STRANGE", "strange", "value");
                writes.succeed("SET", "behind", "2");
                awaitInfo(reads, "apply_stopped_command:STRANGE");
                awaitInfo(reads, "master_link_status:down");
                replica.kill();
            }
            try (Node replica = start(replicaOf);
                    RespClient reads = replica.connect()) {
                awaitInfo(reads, "apply_stopped_command:STRANGE");
                awaitInfo(reads, "master_link_status:down");
                assertEquals("1", reads.text("GET", "before"));
                assertNull(reads.call("GET", "behind"));
                replica.terminate();
            }
            try (Node alone = start();
                    RespClient client = alone.connect()) {
                awaitInfo(client, "role:master");
                client.succeed("SET", "own", "3");
                assertEquals("1", client.text("GET", "before"));
                assertNull(client.call("GET", "behind"));
                alone.kill();
            }
            try (Node alone = start();
                    RespClient client = alone.connect()) {
                assertEquals("3", client.text("GET", "own"));
                assertEquals("1", client.text("GET", "before"));
                alone.terminate();
            }
        }
    }
}
