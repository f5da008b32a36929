package io.cairn.server.persistence;

import static io.cairn.server.persistence.Deletions.GONE;
import static io.cairn.server.persistence.Deletions.KEPT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.cairn.engine.TestClock;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.nodes.Endpoint;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Program;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The deletion of the WAL by the default retention time and by BGREWRITEAOF, and what prevents it. */
final class WalExpiryIT {
    private static final long DAY_MILLIS = TimeUnit.DAYS.toMillis(1);

    @RegisterExtension
    final Testbed testbed = new Testbed();

    private final TestClock clock = TestClock.running();

    private Path data() {
        return testbed.directory().resolve("data");
    }

    private RunningServer start(String... directives) throws IOException {
        return RunningServer.start(
                clock,
                Stream.concat(Stream.of("--dir", data().toString(), "--save", ""), Stream.of(directives))
                        .toArray(String[]::new));
    }

    private Set<String> segmentsWith(String text) throws IOException {
        return Markers.filesWith(text, data().resolve("gen-000001/wal"));
    }

    private void awaitDeleted() throws IOException {
        Await.await("the old WAL is deleted", () -> segmentsWith(GONE).isEmpty());
    }

    /** One round seals the active segment, and the later ones persist the rows and delete it. */
    private static void retain(RunningServer server) {
        for (int round = 0; round < 3; round++) {
            server.scheduler().awaitIdle("wal-retention");
        }
    }

    private void assertKeptAfter(long millis, RunningServer server) throws IOException {
        retain(server);
        clock.advance(millis);
        retain(server);
        assertNotEquals(Set.of(), segmentsWith(GONE));
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    @RotatedArguments(oneIn = 2)
    void theWalExpiresAfterAWeekUnlessAllOfItIsRetained(String engine) throws IOException {
        try (RunningServer server = start("--engine", engine);
                RespClient client = new RespClient(server.port())) {
            Deletions.run(client, "SET <G> <G>", "SET kept <K>", "DEL <G>");
            for (int day = 1; day <= 9; day++) { // the segment never becomes full or idle
                client.succeed("SET", "day", day);
                if (day == 8) {
                    client.succeed("CONFIG", "SET", "wal-retention-bytes", 0);
                }
                assertKeptAfter(DAY_MILLIS - 60_000, server);
            }
            client.succeed("CONFIG", "SET", "wal-retention-bytes", "1gb");
            awaitDeleted();
            assertNotEquals(Set.of(), segmentsWith("day"));
        }
        try (RunningServer server = start("--engine", engine);
                RespClient client = new RespClient(server.port())) {
            assertEquals(KEPT, client.text("GET", "kept"));
        }
    }

    @Test
    void aStepOfTheClockDoesNotAgeTheWal() throws IOException {
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            Deletions.run(client, "SET <G> <G>", "DEL <G>");
            assertKeptAfter(DAY_MILLIS, server);
            clock.stepWall(365 * DAY_MILLIS);
            assertKeptAfter(5 * DAY_MILLIS, server);
            clock.advance(DAY_MILLIS + 1);
            awaitDeleted();
        }
    }

    @Test
    void aConsumerCanResumeAfterALongDowntime() throws IOException {
        String position;
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            position = Endpoint.format(client.list("CHANGES", "READ", "$").getFirst());
            Deletions.run(client, "SET <G> <G>", "DEL <G>");
        }
        clock.advance(30 * DAY_MILLIS);
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            assertKeptAfter(TimeUnit.MINUTES.toMillis(5), server);
            client.succeed("CHANGES", "READ", position);
            clock.advance(TimeUnit.MINUTES.toMillis(5));
            awaitDeleted();
        }
    }

    @Test
    void theWalDoesNotExpireBeforeItIsArchived() throws IOException {
        String archive = testbed.directory().resolve("archive").toString();
        String[] directives = {"--archive-dir", archive, "--backup-interval", "0"};
        try (RunningServer server = start(directives);
                RespClient client = new RespClient(server.port())) {
            awaitArchived(client);
            try (var _ = server.scheduler().hold("archiver")) {
                Deletions.run(client, "SET <G> <G>", "DEL <G>");
                assertKeptAfter(30 * DAY_MILLIS, server);
            }
            awaitDeleted();
            assertEquals("0", Await.field(client.text("INFO", "everything"), "archive_gaps"));
        }
    }

    @Test
    void theWalDoesNotExpireBeforeItIsCommitted() throws IOException {
        try (RunningServer server = start();
                RespClient client = new RespClient(server.port())) {
            Deletions.run(client, "SET <G> <G>", "DEL <G>");
        }
        try (RunningServer server = start("--min-replicas-to-ack", "1");
                RespClient client = new RespClient(server.port())) {
            assertKeptAfter(30 * DAY_MILLIS, server);
            client.succeed("CONFIG", "SET", "min-replicas-to-ack", 0);
            awaitDeleted();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    @RotatedArguments(oneIn = 2)
    void bgrewriteaofDeletesAWalThatHasHadNoReader(String engine) throws IOException {
        Node node = node("--engine", engine).start();
        try (RespClient client = node.connect()) {
            Deletions.run(client, "SET <G> <G>", "SET kept <K>", "DEL <G>", "BGREWRITEAOF");
            awaitDeleted();
            node.awaitReply("aof_rewrite_in_progress:0", "INFO", "persistence");
            Deletions.run(client, "SET <G> <G>", "DEL <G>", "BGSAVE SCHEDULE", "BGREWRITEAOF");
            awaitDeleted();
        }
        node.stop();
        assertEquals(KEPT, node.start().text("GET", "kept"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"replica", "primary", "archive", "consumer", "unlimited retention"})
    void bgrewriteaofKeepsTheWalOfANodeThatHasHad(String reason) throws IOException {
        Node node = node();
        Node other = testbed.add(Program.IN_PROCESS);
        switch (reason) {
            case "replica" -> other.startAsReplicaOf(node.start()).awaitInfo("master_link_status:up");
            case "primary" -> {
                node.startAsReplicaOf(other.start()).awaitInfo("master_link_status:up");
                node.promote();
            }
            case "archive" -> {
                node.start(
                        "--archive-dir", testbed.directory().resolve("archive").toString());
                try (RespClient client = node.connect()) {
                    awaitArchived(client);
                }
            }
            case "consumer" -> node.start().text("CHANGES", "READ", "$");
            default -> node.with("--wal-retention-bytes", "0").start();
        }
        other.close();
        node.stop();
        node.start();
        node.text("SET", "key", "value");
        String start = Await.field(node.text("INFO", "everything"), "wal_start");
        node.text("BGREWRITEAOF");
        node.awaitReply("aof_rewrite_in_progress:0", "INFO", "persistence");
        retain(node.server());
        assertEquals(start, Await.field(node.text("INFO", "everything"), "wal_start"));
    }

    private static void awaitArchived(RespClient client) throws IOException {
        Await.await("the first base backup", () -> !(client.call("BACKUP", "FLUSH") instanceof RespClient.Failure));
    }

    private Node node(String... directives) throws IOException {
        return testbed.add(Program.IN_PROCESS, "--save", "").with(directives).directory(data());
    }
}
