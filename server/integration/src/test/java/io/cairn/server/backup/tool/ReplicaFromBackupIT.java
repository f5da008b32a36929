package io.cairn.server.backup.tool;

import static io.cairn.server.backup.tool.RestoreChecks.assertRefused;
import static io.cairn.server.backup.tool.RestoreChecks.awaitArchived;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.resp.RequestEncoder;
import io.cairn.testing.RotatedArguments;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code cairn backup restore --as-replica} outside a cluster. Each test ends with a comparison of all data. */
final class ReplicaFromBackupIT {
    private final List<Node> running = new ArrayList<>();

    @TempDir
    private Path directory;

    private record Node(RunningServer server, RespClient client) {
        String address() {
            return "127.0.0.1 " + server.port();
        }

        String info(String field) throws IOException {
            return Await.field(client.text("INFO", "everything"), field);
        }

        Object run(Object... command) throws IOException {
            return client.succeed(command);
        }

        void follow(Node primary) throws IOException {
            run("REPLICAOF", "127.0.0.1", primary.server.port());
        }
    }

    @AfterEach
    void stopAll() throws IOException {
        for (Node node : List.copyOf(running)) {
            stop(node);
        }
    }

    private Node start(String name, String... directives) throws IOException {
        List<String> all = new ArrayList<>(
                List.of("--dir", directory.resolve(name).toString(), "--repl-diskless-sync-delay", "0"));
        all.addAll(List.of(directives));
        RunningServer server = RunningServer.start(all.toArray(String[]::new));
        Node node = new Node(server, new RespClient(server.port()));
        running.add(node);
        return node;
    }

    private void stop(Node node) throws IOException {
        running.remove(node);
        node.client.close();
        node.server.close();
    }

    private String archive() {
        return directory.resolve("archive").toString();
    }

    /** Starts a primary whose archive has one key in its base backup, and another one in its WAL. */
    private Node primary(String... directives) throws IOException {
        Node primary = start(
                "primary",
                Stream.concat(Stream.of("--archive-dir", archive()), Stream.of(directives))
                        .toArray(String[]::new));
        primary.run("SET", "base", 1);
        awaitArchived(primary.client);
        primary.run("BACKUP");
        primary.run("INCR", "archived");
        awaitArchived(primary.client);
        return primary;
    }

    private void restore(String... options) {
        ToolRun.succeed(Stream.concat(
                        Stream.of("restore", archive(), directory.resolve("replica"), "--as-replica"),
                        Stream.of(options))
                .toArray());
    }

    private Node replicaOf(Node primary) throws IOException {
        return start("replica", "--replicaof", primary.address());
    }

    private static void assertSame(Node primary, Node replica, int fullResyncs) throws IOException {
        Await.awaitInSync(primary.client, replica.client);
        assertEquals(contents(primary), contents(replica));
        assertEquals(Integer.toString(fullResyncs), replica.info("link_full_resyncs"));
    }

    private static Map<String, Object> contents(Node node) throws IOException {
        Map<String, Object> contents = new TreeMap<>();
        try (RespClient client = new RespClient(node.server.port())) {
            for (int db = 0; db < 4; db++) {
                client.succeed("SELECT", db);
                contents.put("size of " + db, client.succeed("DBSIZE"));
                for (Object key : client.list("KEYS", "*")) {
                    contents.put(
                            db + " " + new String((byte[]) key, StandardCharsets.UTF_8),
                            HexFormat.of().formatHex((byte[]) client.succeed("DUMP", key)) + " "
                                    + client.succeed("PEXPIRETIME", key));
                }
            }
        }
        return contents;
    }

    /** The stream selects a database only when that changes, so the replica must know the one that is selected. */
    @ParameterizedTest
    @CsvSource({"rocksdb, rocksdb, false", "rocksdb, memory, true", "memory, rocksdb, true", "memory, memory, false"})
    @RotatedArguments(oneIn = 2)
    void continuesWithAPartialResync(String from, String to, boolean endsWithBase) throws IOException {
        Node primary = primary("--engine", from);
        primary.run("SELECT", 3);
        primary.run("HSET", "hash", "field", 1);
        primary.run("SET", "expiring", 1, "EX", 100_000);
        if (endsWithBase) {
            primary.run("BACKUP");
        }
        awaitArchived(primary.client);
        restore();
        primary.run("HINCRBY", "hash", "field", 1);
        Node replica = start("replica", "--engine", to, "--replicaof", primary.address());
        assertSame(primary, replica, 0);

        stop(replica);
        primary.run("RPUSH", "list", "a");
        assertSame(primary, start("replica", "--engine", to, "--replicaof", primary.address()), 0);
    }

    @Test
    void continuesFromAnEarlierTargetAfterRestartsOfThePrimary() throws IOException {
        Node primary = primary();
        restore("--before", "INCR");
        for (int i = 0; i < 2; i++) {
            stop(primary);
            primary = start("primary");
            primary.run("INCR", "archived");
        }
        assertSame(primary, replicaOf(primary), 0);
    }

    @Test
    void leavesExpiryToThePrimary() throws IOException {
        Node primary = primary();
        primary.run("DEBUG", "SET-ACTIVE-EXPIRE", 0);
        primary.run("SET", "expired", 1, "PX", 1);
        primary.run("SET", "other", 1, "PX", 1);
        awaitArchived(primary.client);
        restore();
        Node replica = replicaOf(primary);
        assertSame(primary, replica, 0);
        assertEquals(4L, replica.run("DBSIZE"));

        primary.run("DEBUG", "SET-ACTIVE-EXPIRE", 1);
        Await.await("the keys are deleted", () -> replica.run("DBSIZE").equals(2L));
        assertSame(primary, replica, 0);
    }

    /** Under Sentinel, a new node starts as a primary that cannot write, and is then given its role. */
    @Test
    void joinsAGroupAsANewNodeAndDoesNotClaimTheArchive() throws IOException {
        Node primary = primary();
        primary.run("CONFIG", "SET", "min-replicas-to-ack", 1);
        start("member", "--min-replicas-to-ack", "1", "--replicaof", primary.address());
        Await.awaitInfo(primary.client, "counting_replicas:1");
        primary.run("DEBUG", "SET-ACTIVE-EXPIRE", 0);
        primary.run("SET", "expired", 1, "PX", 1);
        awaitArchived(primary.client);
        restore();
        Path owner = directory.resolve("archive/OWNER");
        String before = Files.readString(owner);

        Node replica = start("replica", "--min-replicas-to-ack", "1", "--archive-dir", archive());
        replica.follow(primary);
        assertSame(primary, replica, 0);
        Await.awaitInfo(primary.client, "quorum_members:3");
        assertNotEquals(primary.info("repl_node_id"), replica.info("repl_node_id"));
        assertTrue(String.valueOf(replica.client.call("BACKUP", "FLUSH")).contains("belongs to another server"));
        assertEquals(before, Files.readString(owner));
        awaitArchived(primary.client);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void followsAFailoverAfterTheBackup(boolean losesWrites) throws IOException {
        Node primary = primary();
        Node successor = start("successor", "--replicaof", primary.address());
        Await.awaitInSync(primary.client, successor.client);
        successor.run("REPLICAOF", "NO", "ONE");
        if (losesWrites) {
            primary.run("SET", "lost", 1);
        }
        awaitArchived(primary.client);
        // The PINGs of the former primary may be archived too.
        restore(
                losesWrites
                        ? new String[0]
                        : new String[] {
                            "--offset", Long.toString(Long.parseLong(successor.info("second_repl_offset")) - 1)
                        });
        successor.run("SET", "later", "x".repeat(1000));
        assertSame(successor, replicaOf(successor), losesWrites ? 1 : 0);
    }

    /** One archived WAL file has both sides of the fork, and the ID that the promoted replica had at its end. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void followsTheFormerPrimaryFromTheArchiveOfAPromotedReplica(boolean isPastFork) throws IOException {
        Node primary = start("primary");
        primary.run("SET", "base", 1);
        Node promoted = start(
                "promoted", "--archive-dir", archive(), "--archive-timeout", "0", "--replicaof", primary.address());
        Await.awaitInSync(primary.client, promoted.client);
        awaitArchived(promoted.client);
        primary.run("INCR", "shared");
        primary.run("SET", "last", 1);
        Await.awaitInSync(primary.client, promoted.client);
        promoted.run("REPLICAOF", "NO", "ONE");
        promoted.run("SET", "forked", 1);
        awaitArchived(promoted.client);

        restore(isPastFork ? new String[0] : new String[] {"--before", "SET last"});
        primary.run("SET", "later", "x".repeat(1000));
        assertSame(primary, replicaOf(primary), isPastFork ? 1 : 0);
    }

    /** The new primary has written past the archive's last offset, so only the IDs tell the histories apart. */
    @ParameterizedTest
    @ValueSource(strings = {"restored", "older", "unrelated"})
    @Tag("full")
    void needsAFullResyncFromAnotherHistory(String name) throws IOException {
        stop(primary());
        try (Stream<Path> files = Files.walk(directory.resolve("primary"))) { // as if the later WAL had been lost
            for (Path file : files.toList()) {
                Files.copy(
                        file,
                        directory
                                .resolve("older")
                                .resolve(directory.resolve("primary").relativize(file)));
            }
        }
        Node former = start("primary", "--archive-dir", archive());
        former.run("SET", "lost", 1);
        awaitArchived(former.client);
        ToolRun.succeed("restore", archive(), directory.resolve("restored"), "--before", "SET lost");
        restore();
        Node primary = start(name);
        primary.run("SET", "later", "x".repeat(1000));
        Node replica = replicaOf(primary);
        if (name.equals("unrelated")) { // only a command makes a replica accept another data set
            Await.await(
                    "the refusal", () -> replica.client.text("INFO", "health").contains("primary_refused"));
            assertEquals("1", replica.client.text("GET", "lost"));
            replica.follow(primary);
        }
        assertSame(primary, replica, 1);
    }

    @Test
    void discardsWritesThatItAcceptedAsAPrimary() throws IOException {
        Node primary = primary();
        restore();
        Node replica = start("replica");
        replica.run("SET", "own", 1);
        primary.run("SET", "later", "x".repeat(1000));
        replica.follow(primary);
        Await.awaitInSync(primary.client, replica.client); // after a rewind or a full resync
        assertEquals(contents(primary), contents(replica));
    }

    @Test
    void isTheRemedyThatTooOldNames() throws IOException {
        Node primary = primary("--wal-segment-bytes", "64kb", "--wal-retention-bytes", "256kb");
        ToolRun.succeed("restore", archive(), directory.resolve("outdated"), "--as-replica");
        long offset = Long.parseLong(primary.info("master_repl_offset"));
        Await.await("the offset has left the WAL", () -> {
            primary.run("SET", "filler", "x".repeat(60_000));
            primary.run("BACKUP");
            return Long.parseLong(primary.info("repl_backlog_first_byte_offset")) > offset + 1;
        });
        assertSame(primary, start("outdated", "--replicaof", primary.address()), 1);
        String refusal = primary.info("psync_last_refused");
        assertTrue(refusal.contains("reason=too_old") && refusal.contains("restore --as-replica"), refusal);

        awaitArchived(primary.client);
        restore();
        assertSame(primary, replicaOf(primary), 0);
    }

    @Test
    void refusesToChangeTheDataOrToOverwriteADirectory() throws IOException {
        stop(primary());
        Path replica = directory.resolve("replica");
        for (String policy : List.of("shifted", "kept")) {
            assertRefused("changes the data", "restore", archive(), replica, "--as-replica", "--expired", policy);
        }
        assertFalse(Files.exists(replica));
        assertRefused("is not empty", "restore", archive(), directory.resolve("primary"), "--as-replica");
        assertEquals(2L, start("primary").run("DBSIZE"));
    }

    /** The archive belongs to a replica whose primary sends a command that fails. */
    @Test
    void refusesTheArchiveOfAReplicaThatHasDiverged() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            listener.setSoTimeout(Await.PATIENCE_MILLIS);
            Node source = start(
                    "source",
                    "--archive-dir",
                    archive(),
                    "--repl-timeout",
                    "600",
                    "--replica-protect-data",
                    "no",
                    "--replicaof",
                    "127.0.0.1 " + listener.getLocalPort());
            try (Socket link = listener.accept()) {
                OutputStream stream = acceptPartialResync(link);
                stream.write(RequestEncoder.encode("SELECT", "0"));
                stream.write(RequestEncoder.encode("SET", "text", "a"));
                Await.awaitInfo(source.client, "db0:keys=1");
                awaitArchived(source.client);
                stream.write(RequestEncoder.encode("INCR", "text"));
                Await.awaitInfo(source.client, "diverged_command");
                awaitArchived(source.client);
                Path replica = directory.resolve("replica");
                assertRefused("would differ from its primary", "restore", archive(), replica, "--as-replica");
                Path copy = directory.resolve("copy");
                assertRefused("accept this data with --allow-diverged", "restore", archive(), copy);
                ToolRun.succeed("restore", archive(), copy, "--allow-diverged");
                source.run("BACKUP");
                assertRefused("had diverged", "restore", archive(), replica, "--as-replica");
                assertRefused("had diverged", "restore", archive(), replica);
                ToolRun.succeed("verify", archive());
                ToolRun.succeed("restore", archive(), replica, "--allow-diverged");
                try (Stream<Path> files = Files.walk(replica)) {
                    assertEquals(
                            List.of(),
                            files.filter(file -> file.endsWith("diverged")).toList());
                }
                assertEquals("a", start("replica").client.text("GET", "text"));
            }
        }
    }

    private static OutputStream acceptPartialResync(Socket link) throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(link.getInputStream(), StandardCharsets.US_ASCII));
        for (boolean isPsync = false; !isPsync; ) {
            long lines = 2 * Long.parseLong(in.readLine().substring(1));
            isPsync = in.lines().limit(lines).toList().get(1).equals("PSYNC");
            link.getOutputStream().write((isPsync ? "+CONTINUE\r\n" : "+OK\r\n").getBytes(StandardCharsets.US_ASCII));
        }
        return link.getOutputStream();
    }
}
