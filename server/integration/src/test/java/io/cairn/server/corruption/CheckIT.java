package io.cairn.server.corruption;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.StateRows;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.server.crash.Directories;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.Seeded;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Corrupts copies of a data directory in each way, and checks that {@code cairn check} names it and changes nothing. */
class CheckIT {
    private static final long FUTURE = 4_102_444_800_000L;

    @TempDir
    static Path originals;

    @TempDir
    Path path;

    private Path data = Path.of("");

    @BeforeAll
    static void fill() throws IOException {
        for (String engine : List.of("rocksdb", "memory", "cluster")) {
            String directory = originals.resolve(engine).toString();
            try (RunningServer server = engine.equals("cluster")
                            ? RunningServer.clusterNode("--dir", directory)
                            : RunningServer.start(
                                    "--dir", directory, "--engine", engine, "--wal-segment-bytes", "60000");
                    RespClient client = new RespClient(server.port())) {
                if (engine.equals("cluster")) {
                    client.succeed("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
                    Await.awaitText("cluster_state:ok", () -> client.text("CLUSTER", "INFO"));
                }
                fill(client);
            }
        }
    }

    private static void fill(RespClient client) throws IOException {
        client.succeed("SET", "text", "value", "PXAT", FUTURE);
        client.succeed("HSET", "blob", "field", "b".repeat(300_000));
        client.succeed("SETRANGE", "chunks", 20_000, "end");
        client.succeed("RPUSH", "packed", "a", "b");
        client.succeed(many("RPUSH", "list", i -> List.of("item".repeat(i == 40 ? 100 : 2))));
        client.succeed(many("SADD", "set", i -> List.of("member" + i)));
        client.succeed(many("HSET", "hash", i -> List.of("field" + i, i)));
        client.succeed("HPEXPIREAT", "hash", FUTURE, "FIELDS", 2, "field1", "field2");
        client.succeed(many("ZADD", "zset", i -> List.of(i, i == 7 ? "long".repeat(500) : "member" + i)));
        client.succeed("XADD", "stream", "1-1", "field", "value");
        client.succeed("XADD", "stream", "IDMP", "producer", "message", "*", "field", "value");
        client.succeed("XGROUP", "CREATE", "stream", "group", 0);
        client.succeed("XREADGROUP", "GROUP", "group", "consumer", "STREAMS", "stream", ">");
        client.succeed("XNACK", "stream", "group", "FAIL", "IDS", 1, "1-1");
        client.succeed("SET", "\u001b[2J\n", "value", "PXAT", FUTURE + 1);
        client.succeed("SAVE");
    }

    private static Object[] many(String command, String key, IntFunction<List<Object>> element) {
        List<Object> arguments = new ArrayList<>(List.of(command, key));
        IntStream.range(0, 600).mapToObj(element).forEach(arguments::addAll);
        return arguments.toArray();
    }

    private void copy(String original) throws IOException {
        data = path.resolve("data");
        Directories.delete(data);
        LiveDirectory.copy(originals.resolve(original), data);
    }

    /** Runs the command, and requires that it changes no file. */
    private CommandRun check(String... options) throws IOException {
        Map<String, String> before = Directories.snapshot(data);
        CommandRun run = CommandRun.of(
                Stream.concat(Stream.of("check", data), Stream.of(options)).toArray());
        assertEquals(before, Directories.snapshot(data));
        return run;
    }

    private void requireReport(int status, String... texts) throws IOException {
        CommandRun run = check();
        assertEquals(status, run.status(), run.toString());
        for (String text : texts) {
            assertTrue(run.out().contains(text), text + " in " + run);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory", "cluster"})
    void acceptsHealthyDirectory(String original) throws IOException {
        copy(original);
        requireReport(0, "is healthy: errors=0 warnings=0 keys=10 ");
        assertTrue(check("--json").out().contains("\"sound\":true,\"errors\":0,\"warnings\":0,\"keys\":10,"));
    }

    // ---- files

    private Path file(String directory, String suffix, boolean isLast) throws IOException {
        try (Stream<Path> files = Files.list(data.resolve("gen-000001").resolve(directory))) {
            List<Path> found = files.filter(file -> file.toString().endsWith(suffix))
                    .sorted()
                    .toList();
            return found.get(isLast ? found.size() - 1 : 0);
        }
    }

    private static void flip(Path file, int at) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[at] ^= 0x10;
        Files.write(file, bytes);
    }

    private static void truncate(Path file, int removedBytes) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        Files.write(file, Arrays.copyOf(bytes, bytes.length - removedBytes));
    }

    @ParameterizedTest
    @CsvSource({
        "rocksdb, store, .sst",
        "rocksdb, store, .blob",
        "rocksdb, wal, .log",
        "rocksdb, wal, .side",
        "rocksdb, wal, identity",
        "memory, ., image"
    })
    void namesCorruptTruncatedAndMissingFile(String original, String directory, String suffix) throws IOException {
        for (int damage = 0; damage < 3; damage++) {
            copy(original);
            Path file = file(directory, suffix, true);
            switch (damage) {
                case 0 -> flip(file, 70);
                case 1 -> truncate(file, 5);
                default -> Files.delete(file);
            }
            requireReport(
                    3, file.getFileName().toString().replace(".side", "."), "What to do: ", "is corrupt: errors=1 ");
        }
    }

    @Test
    void reportsThatCorruptOldSegmentCanBeDeleted() throws IOException {
        copy("rocksdb");
        Path oldest = file("wal", ".log", false);
        flip(oldest, 10);
        requireReport(3, oldest.getFileName() + " at offset 0: record of ", "The keys are intact");
        assertTrue(check("--json").out().contains("\"severity\":\"error\",\"kind\":\"corrupt_old_wal\""));
        Files.delete(file("wal", ".side", false));
        Files.delete(oldest);
        requireReport(0, "is healthy");
    }

    @Test
    void namesWalOfAnotherNode() throws IOException {
        copy("rocksdb");
        Directories.delete(data.resolve("gen-000001/wal"));
        LiveDirectory.copy(originals.resolve("memory/gen-000001/wal"), data.resolve("gen-000001/wal"));
        requireReport(3, "does not continue the rows");
    }

    @Seeded(runs = 1, longRuns = 100)
    void noticesAnyChangedByteOfChecksummedFile(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        for (String suffix : List.of("image", ".log", ".side")) {
            copy("memory");
            Path file = file(suffix.equals("image") ? "." : "wal", suffix, random.nextBoolean());
            for (int i = 0; i < 5; i++) {
                int at = random.nextInt((int) Files.size(file));
                flip(file, at);
                CommandRun run = check();
                boolean isVersion = run.status() == 1 && run.messages().contains("version");
                assertTrue(run.status() == 3 || isVersion, file + " at " + at + ": " + run);
                flip(file, at);
            }
        }
    }

    @Test
    void refusesWhatItCannotCheck() throws IOException {
        CommandRun.of("check", path.resolve("none")).exited(1).assertOneLine("does not exist", "give the directory");
        assertFalse(Files.exists(path.resolve("none")));
        CommandRun.of("check", originals.resolve("rocksdb/gen-000001/store"))
                .exited(1)
                .assertOneLine("not a Cairn data directory");
        try (RunningServer server = RunningServer.start()) {
            CommandRun.of("check", server.directory()).exited(1).assertOneLine("is in use", "stop it");
        }
        copy("rocksdb");
        flip(file("wal", "identity", true), 4);
        check().exited(1).assertOneLine("format version 18", "release that wrote it");
        Files.writeString(data.resolve("CURRENT"), "cairn 4 gen-000001 primary\n");
        check().exited(1).assertOneLine("has format 4", "use the version");
        copy("memory");
        flip(file(".", "image", true), 7);
        check().exited(1).assertOneLine("has version 17", "use the version");
        Files.delete(file(".", "image", true));
        Directories.delete(data.resolve("gen-000001/wal"));
        check().exited(1).assertOneLine("neither rows nor a WAL");
        Files.writeString(data.resolve("RESTORING"), "");
        check().exited(1).assertOneLine("is not restored yet: cairn backup restore was interrupted");
    }

    // ---- rows

    /** Changes the rows of a stopped directory. */
    private record Rows(RowStore store, AppliedState state, RowBatch batch) {
        private int namespace(String key) {
            return state.namespace(0, key.getBytes(StandardCharsets.UTF_8));
        }

        byte[] meta(String key) {
            byte[] metaKey = MetaKey.of(namespace(key), key.getBytes(StandardCharsets.UTF_8));
            return Objects.requireNonNull(store.get(Family.META, metaKey, ReadMode.DISK))
                    .clone();
        }

        void putMeta(int namespace, String key, byte[] row) {
            byte[] name = key.getBytes(StandardCharsets.UTF_8);
            batch.putMeta(KeyHash.of(namespace, name), namespace, name, row);
        }

        long version(String key) {
            return MetaRow.version(meta(key));
        }

        /** Returns the first row of a value whose key, after the version, is at least {@code from}. */
        byte[] row(Family family, String key, int... from) {
            ByteBuffer start = ByteBuffer.allocate(Long.BYTES + from.length).putLong(version(key));
            IntStream.of(from).forEach(b -> start.put((byte) b));
            try (RowCursor cursor =
                    store.cursor(family, start.array(), SystemRows.versionStart(version(key) + 1), ReadMode.DISK)) {
                cursor.seekToFirst();
                return cursor.key();
            }
        }

        void delete(Family family, String key, int... from) {
            batch.delete(family, row(family, key, from));
        }

        void flipValue(Family family, byte[] rowKey, int at) {
            byte[] value = Objects.requireNonNull(store.get(family, rowKey, ReadMode.DISK))
                    .clone();
            value[at] ^= 1;
            batch.put(family, rowKey, value);
        }

        void setPayload(String key, int at, long value) {
            byte[] meta = meta(key);
            MetaRow.payloadLong(meta, at, value);
            putMeta(namespace(key), key, meta);
        }

        byte[] expiry(long millis, String key) {
            return SystemRows.expiry(millis, namespace(key), key.getBytes(StandardCharsets.UTF_8));
        }
    }

    private void change(Consumer<Rows> change) {
        try (RowStore store = RocksRowStore.open(data.resolve("gen-000001/store"), RocksOptions.small())) {
            Rows rows = new Rows(store, Objects.requireNonNull(StateRows.read(store, 16)), store.newBatch());
            change.accept(rows);
            store.write(rows.batch);
            store.flush();
        }
    }

    /** Requires exactly these findings, each given as a line without the database. */
    private void requireFindings(Consumer<Rows> change, String expected) throws IOException {
        copy("rocksdb");
        change(change);
        CommandRun run = check();
        List<String> found = run.out()
                .lines()
                .filter(line -> line.matches("(error|warning): .*"))
                .map(line -> line.replace(" in database 0", ""))
                .sorted()
                .toList();
        assertEquals(expected.lines().sorted().toList(), found);
        assertEquals(expected.contains("error: ") ? 3 : 0, run.status());
        assertTrue(run.out().contains("What to do: "), run.out());
    }

    @Test
    void namesKeysWithMissingElements() throws IOException {
        requireFindings(
                rows -> {
                    List.of("list", "set", "zset", "stream", "blob").forEach(key -> rows.delete(Family.ROWS, key));
                    rows.setPayload("hash", 8, 599);
                    rows.setPayload("chunks", 8, 20_001);
                    rows.putMeta(0, "packed", Arrays.copyOf(rows.meta("packed"), 5));
                },
                """
                error: key "list": the length is 600, but the item at index 0 is missing
                error: key "set": the member count is 600, but 599 are stored
                error: key "zset": the member count is 600, but 599 are stored
                error: key "stream": the length is 2, but 1 are stored
                error: key "hash": the field count is 599, but 600 are stored
                error: key "blob": the field count is 1, but 0 are stored
                error: key "chunks": a chunk extends beyond the length of the string
                error: key "packed": the element count is 2, but 1 are stored
                """);
    }

    @Test
    void namesKeysWhoseValueRowIsMissingOrUnused() throws IOException {
        byte[] longRow = MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, new byte[1000]);
        requireFindings(rows -> rows.putMeta(0, "packed", SplitRow.head(longRow)), """
                error: key "packed": its value row is missing
                """);
        requireFindings(
                rows -> {
                    rows.putMeta(0, "packed", longRow);
                    rows.putMeta(0, "packed", SplitRow.head(Arrays.copyOf(longRow, 999)));
                },
                """
                error: key "packed": its value row has another type or length
                """);
        requireFindings(
                rows -> {
                    rows.putMeta(0, "packed", longRow);
                    rows.putMeta(0, "packed", rows.meta("packed"));
                },
                """
                warning: key "packed": it has an unused value row
                """);
    }

    @Test
    void namesKeysWithMissingIndexEntries() throws IOException {
        requireFindings(
                rows -> {
                    rows.delete(Family.SCORES, "zset");
                    rows.delete(Family.SCORES, "hash", 1);
                    rows.delete(Family.ROWS, "stream", 4);
                    rows.delete(Family.ROWS, "list", 0x80, 0, 0, 0, 0, 0, 0, 1, 0);
                    rows.batch.delete(Family.EXPIRES, rows.expiry(FUTURE + 1, "\u001b[2J\n"));
                },
                """
                error: key "zset": the score index does not match the members
                error: key "hash": the field expiry index does not match the expiry times of the fields
                error: key "stream": the pending entries of a group do not match those of its consumers
                error: key "list": the length is 600, but the item at index 40 is missing
                error: key "\\x1b[2J\\n": its entry in the expiry index is missing
                """);
    }

    @Test
    void namesKeysWithWrongIndexEntries() throws IOException {
        requireFindings(
                rows -> {
                    rows.flipValue(Family.SCORES, rows.row(Family.SCORES, "zset", 0xFF, 0xFF), 14);
                    rows.flipValue(Family.ROWS, rows.row(Family.ROWS, "stream", 2), 15);
                    rows.putMeta(0, "hash", MetaRow.withFieldsExpiry(rows.meta("hash"), MetaRow.NO_EXPIRY));
                    rows.batch.put(Family.SYSTEM, SystemRows.trashedVersion(rows.version("set")), SystemRows.EMPTY);
                    rows.putMeta(0, "packed", new byte[] {0x11, 0x43, 1});
                },
                """
                error: key "zset": the rank index does not match the members
                error: key "stream": a consumer group has a wrong count of consumers or of pending entries
                error: key "hash": a field expires before the earliest field expiry that the key records
                warning: key "hash": the expiry index has an outdated entry for it
                error: key "set": its elements are marked as garbage
                error: key "packed": a row of the value is malformed
                """);
    }

    @Test
    void namesWrongCountsAndSharedElements() throws IOException {
        requireFindings(
                rows -> {
                    rows.putMeta(0, "twin", rows.meta("set"));
                    rows.putMeta(0, "text", MetaRow.withExpiry(rows.meta("text"), MetaRow.NO_EXPIRY));
                    rows.batch.delete(Family.EXPIRES, rows.expiry(FUTURE, "text"));
                    rows.delete(Family.ROWS, "stream", 7);
                },
                """
                error: database 0: the key count is 10, but 11 are stored
                error: database 0: the count of keys with an expiry is 2, but 1 are stored
                error: key "twin": it shares its elements with another key
                error: key "stream": the messages of an idempotent producer do not match their index
                """);
    }

    @Test
    void namesKeyInWrongSlot() throws IOException {
        copy("cluster");
        change(rows -> rows.putMeta(rows.state.namespace(5), "packed", rows.meta("packed")));
        requireReport(
                3, "key \"packed\" in slot 5: it belongs to slot ", "slot 5: the key count is 0, but 1 are stored");
    }

    @Test
    void warnsOfOrphanedRows() throws IOException {
        requireFindings(
                rows -> {
                    rows.putMeta(0, "blob", rows.meta("packed"));
                    rows.putMeta(1 << 20, "lost", rows.meta("packed"));
                    rows.batch.put(Family.SCORES, rows.row(Family.ROWS, "set"), SystemRows.EMPTY);
                    rows.batch.put(Family.EXPIRES, rows.expiry(FUTURE, "gone"), SystemRows.EMPTY);
                },
                """
                warning: collection version 1: no key refers to its 1 rows
                warning: namespace 1048576: its keys belong to no database
                warning: key "set": the value does not use 1 of its rows
                warning: key "gone": the expiry index has an outdated entry for it
                """);
    }

    @Test
    void aPurgeRemovesEveryKindOfOrphanedRowAndNothingElse() throws IOException {
        copy("rocksdb");
        List<String> values = List.of("list", "zset", "set", "json", "text");
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            client.succeed(
                    "JSON.SET",
                    "json",
                    "$",
                    IntStream.range(0, 3000)
                            .mapToObj(i -> "\"f" + i + "\":[" + i + "]")
                            .collect(Collectors.joining(",", "{", "}")));
            client.succeed("SET", "long", "v".repeat(3000));
            client.succeed("ZRANK", "zset", "member500");
        }
        change(rows -> {
            rows.putMeta(0, "blob", rows.meta("packed"));
            rows.putMeta(0, "long", rows.meta("packed"));
            rows.putMeta(1 << 20, "lost", rows.meta("hash")); // Its version stays in use.
            rows.batch.put(Family.EXPIRES, rows.expiry(FUTURE, "gone"), SystemRows.EMPTY);
            for (String key : values.subList(0, 4)) {
                byte[] last = ByteBuffer.allocate(24)
                        .putLong(rows.version(key))
                        .putLong(-1)
                        .putLong(-1)
                        .array();
                rows.batch.put(key.endsWith("set") ? Family.SCORES : Family.ROWS, last, new byte[] {1});
            }
        });
        requireReport(0, "errors=0 warnings=8 ", "unused value row");
        try (RunningServer server = RunningServer.start("--dir", data.toString());
                RespClient client = new RespClient(server.port())) {
            Files.delete(data.resolve("dump.rdb"));
            List<String> before = dumps(client, values);
            client.succeed("COMPACT", "PURGE");
            Await.awaitText("purge_status:ok", () -> client.text("INFO", "persistence"));
            assertEquals(before, dumps(client, values));
            assertEquals(2, client.list("LRANGE", "long", 0, -1).size());
        }
        requireReport(0, "errors=0 warnings=0 keys=12 ");
    }

    private static List<String> dumps(RespClient client, List<String> keys) throws IOException {
        List<String> dumps = new ArrayList<>();
        for (String key : keys) {
            dumps.add(Arrays.toString((byte[]) client.succeed("DUMP", key)));
        }
        return dumps;
    }

    @Test
    void garbageThatAwaitsCollectionIsNotOrphaned() throws IOException {
        copy("rocksdb");
        change(rows -> {
            rows.putMeta(0, "blob", rows.meta("packed"));
            rows.batch.put(Family.SYSTEM, SystemRows.trashedVersion(rows.version("blob")), SystemRows.EMPTY);
            rows.putMeta(0, "set", rows.meta("packed"));
            rows.putMeta(1 << 20, "flushed", rows.meta("set"));
            rows.batch.put(Family.SYSTEM, SystemRows.trashedNamespace(1 << 20), SystemRows.EMPTY);
            rows.batch.put(Family.ROWS, ElementRows.bound(rows.state.versions() + 1, 0), SystemRows.EMPTY);
        });
        requireReport(0, "errors=0 warnings=0");
    }
}
