package io.cairn.server.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.crash.CrashedState;
import io.cairn.server.crash.Directories;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.nodes.Node;
import io.cairn.testing.nodes.Testbed;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RawClient;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that a server refuses to start on corrupt files: it names the file, says what to do, exits with status 1, and
 * modifies nothing.
 */
class CorruptStartupIT {
    @RegisterExtension
    final Testbed testbed = new Testbed();

    @TempDir
    Path path;

    @TempDir
    static Path shared;

    private Path data;

    /** Something that is done to files. */
    @FunctionalInterface
    private interface Change {
        void run() throws IOException;
    }

    /** Some segments, and rows that are behind the log as after a crash. */
    @BeforeAll
    static void fill() throws Exception {
        try (Node server = Testbed.in(shared).startOn(shared.resolve("data"), CrashedState.DIRECTIVES);
                RespClient client = server.connect()) {
            byte[] value = new byte[1000];
            Arrays.fill(value, (byte) 'v');
            for (int i = 0; i < 400; i++) {
                client.succeed("SET", "key" + i, value);
            }
            server.kill();
        }
    }

    @BeforeEach
    void copyTheData() throws IOException {
        data = path.resolve("data");
        LiveDirectory.copy(shared.resolve("data"), data);
    }

    private Node start(String... directives) throws IOException {
        List<String> all = new ArrayList<>(CrashedState.DIRECTIVES);
        all.addAll(List.of(directives));
        return testbed.startOn(data, all);
    }

    private Path generation() {
        return data.resolve("gen-000001");
    }

    private List<Path> files(String directory, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(generation().resolve(directory))) {
            return files.filter(file -> file.getFileName().toString().contains(suffix))
                    .sorted()
                    .toList();
        }
    }

    private static void flip(Path file, int at) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[at < 0 ? bytes.length + at : at] ^= 0x10;
        Files.write(file, bytes);
    }

    private static void truncate(Path file, int bytes) throws IOException {
        byte[] all = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(all, all.length - bytes));
    }

    /** Corrupts a fresh copy, and starts a server in this process. The tests with a process check the exit status. */
    private void refuses(String what, String says, Change damage) throws Exception {
        Directories.delete(data);
        copyTheData();
        damage.run();
        Map<String, Integer> before = Directories.fingerprint(data);
        List<String> directives = new ArrayList<>(CrashedState.DIRECTIVES);
        directives.addAll(List.of("--dir", data.toString()));
        Exception refusal = assertThrows(
                Exception.class,
                () -> RunningServer.start(directives.toArray(String[]::new)).close(),
                what);
        assertTrue(refusal.getMessage().contains(says), what + ": expected \"" + says + "\" in " + refusal);
        assertEquals(before, Directories.fingerprint(data), what + ": files changed");
    }

    @Test
    void refusesACorruptWal() throws Exception {
        Path sealed = files("wal", ".log").get(1);
        String name = sealed.getFileName().toString();
        refuses("truncated segment", name, () -> truncate(sealed, 100));
        refuses("missing segment", name, () -> Files.delete(sealed));
        List<Path> segments = files("wal", ".log");
        Path last = segments.get(segments.size() - 1);
        refuses("bit in the last record", last.getFileName().toString(), () -> flip(last, -10));
    }

    /** Somebody deletes old files called *.log. */
    @Test
    @Tag("full")
    void startsWithoutSegmentsThatOnlyReplicasNeed() throws Exception {
        try (Node server = start();
                RespClient client = server.connect()) {
            client.send("SHUTDOWN");
            client.flush();
            assertEquals(0, server.awaitExit(), server.log());
        }
        List<Path> segments = files("wal", ".log");
        Files.delete(segments.get(0));
        Files.delete(segments.get(1));
        String start = segments.get(2).getFileName().toString().replaceAll("^0+|\\.log$", "");
        try (Node server = start();
                RespClient client = server.connect()) {
            assertEquals(400L, client.succeed("DBSIZE"), server.log());
            Await.awaitText("missing_from=0 missing_to=" + start, server::log);
            String info = new String((byte[]) client.succeed("INFO", "replication"), StandardCharsets.US_ASCII);
            long first = Long.parseLong(start) + 1;
            assertTrue(info.contains("repl_backlog_first_byte_offset:" + first + "\r\n"), info);
            Matcher id = Pattern.compile("master_replid2:(\\w+)").matcher(info);
            assertTrue(id.find(), info);
            assertTrue(psync(server, id.group(1), first).contains("CONTINUE"));
            assertTrue(psync(server, id.group(1), first - 1).contains("FULLRESYNC"));
        }
    }

    /** The start does not read the records that the row store already has. */
    @Test
    void sendsNoCorruptRecordThatTheStartHasSkipped() throws Exception {
        try (Node server = start();
                RespClient client = server.connect()) {
            client.succeed("SET", "a", "1");
            client.succeed("SET", "b", "2");
            client.send("SHUTDOWN");
            client.flush();
            assertEquals(0, server.awaitExit(), server.log());
        }
        Path last = files("wal", ".log").getLast();
        long first = Long.parseLong(last.getFileName().toString().replace(".log", "")) + 1;
        flip(last, 10);
        try (Node server = start();
                RespClient client = server.connect();
                RawClient replica = new RawClient(server.port())) {
            assertEquals(402L, client.succeed("DBSIZE"), server.log());
            String info = new String((byte[]) client.succeed("INFO", "replication"), StandardCharsets.US_ASCII);
            String id = Await.field(info, "master_replid2");
            assertTrue(replica.psync(id, first).contains("CONTINUE"), server.log());
            assertEquals("", replica.readAll());
            assertTrue(psync(server, id, first).contains("FULLRESYNC"));
        }
    }

    private static String psync(Node server, String id, long offset) throws IOException {
        try (RawClient replica = new RawClient(server.port())) {
            return replica.psync(id, offset);
        }
    }

    @Test
    void refusesACorruptCurrentFile() throws Exception {
        Path current = data.resolve("CURRENT");
        refuses("junk", "CURRENT", () -> Files.writeString(current, "junk\n"));
        refuses("junk role", "CURRENT", () -> Files.writeString(current, "cairn 1 gen-000001 king\n"));
        refuses("missing", "CURRENT", () -> Files.delete(current));
        refuses("no text", "CURRENT", () -> Files.write(current, new byte[] {(byte) 0xe3, 'a', 'i', 'r', 'n', 0}));
        try (Node refused = start()) {
            assertEquals(1, refused.awaitExit());
            Matcher advice = Pattern.compile("write the line \"([^\"]*)\"").matcher(refused.log());
            assertTrue(advice.find(), refused.log());
            Files.writeString(current, advice.group(1) + "\n");
        }
        try (Node server = start();
                RespClient client = server.connect()) {
            assertEquals(400L, client.succeed("DBSIZE"), "the advice works");
            server.kill();
        }
        refuses("too new", "format 4", () -> Files.writeString(current, "cairn 4 gen-000001 primary\n"));
        refuses("other", "gen-000009", () -> Files.writeString(current, "cairn 1 gen-000009 primary\n"));
    }

    @Test
    void refusesACorruptRowStore() throws Exception {
        // An older one may be there, which RocksDB deletes when it finds time.
        Path store = generation().resolve("store");
        Path manifest = store.resolve(Files.readString(store.resolve("CURRENT")).strip());
        refuses("manifest missing", "store", () -> Files.delete(manifest));
        // In its first record. A wrong length further behind looks like a torn end: then rows are older, and the log
        // leads on from them.
        refuses("manifest damaged", "store", () -> flip(manifest, 20));
        List<Path> tables = files("store", ".sst");
        assertFalse(tables.isEmpty(), "rows were flushed");
        refuses("table damaged", "store", () -> flip(tables.get(0), -3));
        refuses("table missing", "store", () -> Files.delete(tables.get(0)));
        refuses(
                "all missing",
                "store is missing",
                () -> Directories.delete(generation().resolve("store")));
        refuses(
                "log missing",
                "wal is missing",
                () -> Directories.delete(generation().resolve("wal")));
    }

    @Test
    void refusesTheWalOfAnotherNode() throws Exception {
        Path other = path.resolve("other");
        try (Node server = testbed.startOn(other, CrashedState.DIRECTIVES);
                RespClient client = server.connect()) {
            for (int i = 0; i < 400; i++) {
                client.succeed("SET", "key" + i, "another value ".repeat(80));
            }
            server.kill();
        }
        Path wal = generation().resolve("wal");
        refuses("log of another node", "does not match", () -> {
            Directories.delete(wal);
            LiveDirectory.copy(other.resolve("gen-000001").resolve("wal"), wal);
        });
    }

    @Test
    @Tag("full")
    void refusesADirectoryThatIsInUse() throws Exception {
        try (Node running = start()) {
            try (Node second = start()) {
                assertFalse(second.hasStarted());
                assertEquals(1, second.awaitExit());
                assertTrue(second.log().contains("in use by a running instance"), second.log());
            }
            try (RespClient client = running.connect()) {
                assertEquals(400L, client.succeed("DBSIZE"));
            }
        }
    }

    @Test
    @Tag("full")
    void corruptDumpIsRefusedAtEachStartAndNothingIsServedInstead() throws Exception {
        Path dumps = path.resolve("dumps");
        Files.createDirectories(dumps);
        Path dump = dumps.resolve("dump.rdb");
        try (Node server = start("--dbfilename", "saved.rdb");
                RespClient client = server.connect()) {
            client.succeed("SAVE");
            Files.copy(data.resolve("saved.rdb"), dump);
            server.kill();
        }
        byte[] good = Files.readAllBytes(dump);
        flip(dump, good.length / 2);
        for (int attempt = 0; attempt < 2; attempt++) {
            try (Node server = testbed.startOn(dumps, List.of())) {
                assertFalse(server.hasStarted(), "attempt " + attempt);
                assertEquals(1, server.awaitExit());
                assertTrue(server.log().contains("dump.rdb"), server.log());
            }
        }
        byte[] strange = Arrays.copyOf("REDIS0009\u000f".getBytes(StandardCharsets.ISO_8859_1), 40);
        Files.write(dump, strange);
        try (Node server = testbed.startOn(dumps, List.of())) {
            assertFalse(server.hasStarted());
            assertEquals(1, server.awaitExit());
            assertTrue(server.log().contains("stream"), server.log());
        }
        Files.write(dump, good);
        try (Node server = testbed.startOn(dumps, List.of());
                RespClient client = server.connect()) {
            assertEquals(400L, client.succeed("DBSIZE"), "the mended dump is imported");
            server.kill();
        }
    }
}
