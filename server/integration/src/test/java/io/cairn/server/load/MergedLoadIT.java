package io.cairn.server.load;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.SlotRanges;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.KeySlot;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.testing.Latin1;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.HaltingTool;
import io.cairn.testing.server.RunningServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code cairn load} and {@code cairn rdb diff} on the dump files of several shards. */
final class MergedLoadIT {
    @TempDir
    private Path directory;

    private static byte[] bytes(String text) {
        return text.getBytes(ISO_8859_1);
    }

    private static byte[] library(String result) {
        return bytes("#!lua name=lib\nredis.register_function('f', function() return '" + result + "' end)");
    }

    /** The set is large enough to have a row per member. */
    private static void set(EntrySink sink, String key, String memberPrefix) throws IOException {
        sink.begin(0, bytes(key), -1, ValueType.SET, 600);
        for (int i = 0; i < 600; i++) {
            sink.element(bytes(memberPrefix + i));
        }
        sink.end();
    }

    private Path save(String name, RdbFile.Content content) throws IOException {
        RdbFile.save(directory, name, new RdbHeader(1, 1, null), RdbWriteOptions.FILE, content);
        return directory.resolve(name);
    }

    private Path saveString(String name, String key, long expireAtMillis, String value) throws IOException {
        return save(name, file -> file.string(0, bytes(key), expireAtMillis, bytes(value)));
    }

    private static byte[] gzip(byte[] plain) throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(packed)) {
            out.write(plain);
        }
        return packed.toByteArray();
    }

    private static byte[] concat(byte[] first, byte[] second) {
        byte[] both = Arrays.copyOf(first, first.length + second.length);
        System.arraycopy(second, 0, both, first.length, second.length);
        return both;
    }

    private Path data() {
        return directory.resolve("data");
    }

    private CommandRun load(Object... args) {
        return CommandRun.of(Stream.concat(Stream.of("load", "--json", "--dir", data()), Stream.of(args))
                .toArray());
    }

    /** Returns what a server on the loaded directory saves, after checking its count of keys. */
    private Path saved(long keys) throws IOException {
        CommandRun.of("check", data()).exited(0);
        try (RunningServer server = RunningServer.start("--dir", data().toString());
                RespClient client = new RespClient(server.port())) {
            assertEquals(keys, client.succeed("DBSIZE"));
            client.succeed("SAVE");
        }
        return data().resolve("dump.rdb");
    }

    @Test
    void loadsAnExportAsServicesAndUsersSaveIt() throws IOException {
        Path export = Files.createDirectory(directory.resolve("export [1]"));
        byte[] first = Files.readAllBytes(save("first", file -> {
            file.library(library("same"));
            set(file, "moving", "m");
            file.string(0, bytes("expired"), 5, bytes("one"));
            file.string(3, bytes("moving"), -1, bytes("another database"));
        }));
        byte[] second = Files.readAllBytes(save("second", file -> {
            file.library(library("same"));
            file.string(0, bytes("expired"), 6, bytes("two"));
            set(file, "moving", "m");
            set(file, "\0\u00ff", "b");
        }));
        Files.write(export.resolve("0001.RDB"), concat(first, new byte[512]));
        // Parallel compressors write several members.
        Files.write(
                export.resolve("0002"),
                concat(gzip(Arrays.copyOf(second, 99)), gzip(Arrays.copyOfRange(second, 99, second.length))));
        Files.write(export.resolve("0003.rdb"), bytes("REDIS0003\u00fe\0\0\3old\1v\u00ff"));
        Files.write(export.resolve("0004.rdb"), bytes("VALKEY080\u00fe\0\0\6valkey\1v\u00ff" + "\0".repeat(8)));
        Files.copy(save("empty", file -> {}), export.resolve("0005.rdb"));
        Files.writeString(export.resolve("._0001.rdb"), "metadata");
        Files.writeString(export.resolve("MD5SUMS"), "0123");

        CommandRun run = load(export, export.resolve("0003.rdb")).exited(0);
        assertTrue(
                run.messages().contains("ignoring what is not a dump file in " + export + ": MD5SUMS\n"),
                run::toString);
        assertEquals(5, run.json().get("keys").getAsInt());
        assertEquals(2, run.json().get("duplicate_keys").getAsInt());
        assertEquals(2, run.json().get("expired_keys").getAsInt());
        Path saved = saved(4);
        assertEquals(
                "",
                CommandRun.of("rdb", "diff", "--skip-expired", export, saved)
                        .exited(0)
                        .out());
        assertEquals(
                "db=0 key=old only on the right\n",
                CommandRun.of("rdb", "diff", "--skip-expired", export.resolve("000[1245]*"), saved)
                        .exited(1)
                        .out());
        assertEquals(
                2,
                load("--replace", directory.resolve("ex*/0002"))
                        .exited(0)
                        .json()
                        .get("keys")
                        .getAsInt());
    }

    @Test
    void refusesDifferentCopiesUnlessOneIsPreferred() throws IOException {
        Path a = save("a.rdb", file -> {
            file.library(library("a"));
            set(file, "shared", "a");
        });
        Path b = save("b.rdb", file -> {
            file.library(library("b"));
            set(file, "shared", "b");
        });
        load(a, b).exited(1).assertOneLine("db=0 key=shared differs between " + a + " and " + b, "1 more", "--prefer");
        load(a, save("c.rdb", file -> file.library(library("c"))))
                .exited(1)
                .assertOneLine("library=lib differs", "c.rdb");
        assertTrue(CommandRun.of("rdb", "diff", a, b, a).exited(1).out().contains("key=shared differs between " + a));
        for (String which : List.of("first", "last")) {
            JsonObject result =
                    load("--replace", "--prefer", which, a, b).exited(0).json();
            assertEquals(2, result.get("conflicts").getAsInt());
            Path saved = saved(1);
            CommandRun.of("rdb", "diff", which.equals("first") ? a : b, saved).exited(0);
            CommandRun.of("rdb", "diff", "--prefer", which, a, b, saved).exited(0);
        }
    }

    @Test
    void anExpiredCopyNeitherWinsNorConflicts() throws IOException {
        Path expired = saveString("a.rdb", "key", 5, "old");
        Path live = saveString("b.rdb", "key", -1, "new");
        load(expired, live).exited(0);
        load("--replace", "--prefer", "first", expired, live).exited(0);
        CommandRun.of("rdb", "diff", "--skip-expired", expired, live, saved(1)).exited(0);
    }

    @Test
    void comparesLongNamesLongValuesAndExpiryTimesCompletely() throws IOException {
        String name = "n".repeat(100_000);
        Path a = saveString("a.rdb", name + "a", -1, "1");
        assertEquals(
                2,
                load(a, saveString("b.rdb", name + "b", -1, "2"))
                        .exited(0)
                        .json()
                        .get("keys")
                        .getAsInt());
        load("--replace", a, saveString("b.rdb", name + "a", -1, "2")).exited(1).assertOneLine("value differs");
        load("--replace", a, saveString("b.rdb", name + "a", 9_000_000_000_000L, "1"))
                .exited(1)
                .assertOneLine("expiry first=-1 second=9000000000000");
        String value = "v".repeat(17 << 20);
        load("--replace", saveString("c.rdb", "k", -1, value + "c"), saveString("d.rdb", "k", -1, value + "d"))
                .exited(1)
                .assertOneLine("key=k differs");
    }

    @Test
    void namesTheFileThatIsWrongAndLoadsNothing() throws IOException {
        Path good = saveString("good.rdb", "k", -1, "v");
        byte[] other = Files.readAllBytes(save("other", file -> set(file, "other", "m")));
        byte[] packed = gzip(other);
        byte[] wrongChecksum = packed.clone();
        wrongChecksum[packed.length - 6] ^= 1;
        byte[] tar = bytes("shard.rdb" + "\0".repeat(248) + "ustar\0");
        Object[][] wrong = {
            {new byte[0], "is empty"},
            {Arrays.copyOf(other, other.length - 1), "ends too early"},
            {Arrays.copyOf(packed, packed.length - 1), "gzip stream ends too early"},
            {Arrays.copyOf(packed, 20), "gzip, but truncated"},
            {wrongChecksum, "gzip stream is corrupt"},
            {concat(other, other), "a second dump file follows"},
            {bytes("REDIS0099"), "version 99 is not supported"},
            {bytes("(\u00b5/\u00fd"), "compressed with zstd"},
            {bytes("PK\3\4"), "compressed with zip"},
            {tar, "tar archive"},
            {gzip(tar), "tar archive"},
            {bytes("<?xml version=\"1.0\"?><Error>"), "is not a dump file"},
            {bytes("FLUSHALL\n"), "cannot be merged"},
            {Files.readAllBytes(save("aof", file -> file.aux("aof-base", "1"))), "cannot be merged"},
            {
                Files.readAllBytes(save("import", file -> file.arriving("move", BitSet.valueOf(new long[] {1})))),
                "slot migration"
            },
            {bytes("REDIS0003\u00fe\0\0\1x\1v\0\1x\1v\u00ff"), "duplicate key"},
        };
        for (Object[] each : wrong) {
            Path bad = Files.write(directory.resolve("bad.rdb"), (byte[]) each[0]);
            load(good, good, bad).exited(1).assertOneLine(bad.toString(), (String) each[1]);
            assertFalse(Files.exists(data().resolve("CURRENT")) || Files.exists(data().resolve("LOADING")));
        }
        load(Files.write(directory.resolve("both.rdb"), concat(other, other)))
                .exited(1)
                .assertOneLine("a second dump file");
        load(directory.resolve("none-*.rdb")).exited(1).assertOneLine("does not exist");
        Files.createDirectory(directory.resolve("appendonlydir"));
        load(directory).exited(1).assertOneLine("has append-only files");
    }

    /** Saves those of 6,000 keys that a shard with these slots has. */
    private Path shard(String slots) throws IOException {
        BitSet owned = SlotRanges.of(slots);
        return save(slots + ".rdb", file -> {
            for (int i = 0; i < 6000; i++) {
                if (owned.get(KeySlot.of(bytes("key:" + i)))) {
                    file.string(0, bytes("key:" + i), -1, bytes("v"));
                }
            }
        });
    }

    @Test
    void refusesTheFilesOfAClusterThatLackAShard() throws IOException {
        Path first = shard("0-5460");
        Path second = shard("5461-10922");
        Path third = shard("10923-16383");
        Path replicaOfFirst = Files.copy(first, directory.resolve("replica.rdb"));

        load(first, replicaOfFirst, third).exited(1).assertOneLine("the slots 54", "--partial");
        load(first, second).exited(1).assertOneLine("-16383", "a shard of the cluster is probably missing");
        assertFalse(Files.exists(data().resolve("CURRENT")) || Files.exists(data().resolve("LOADING")));
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port())) {
            CommandRun.of("load", "--to-server", "-p", server.port(), second, third)
                    .exited(1)
                    .assertOneLine("the slots 0-");
            assertEquals(0L, client.succeed("DBSIZE"));
        }

        load("--partial", first, second).exited(0);
        load("--replace", first, second, third).exited(0);
        saved(6000);
    }

    @Test
    void refusesASingleShardUnlessAClusterNodeGetsIt() throws IOException {
        Path shard = shard("0-8191");
        load(shard).exited(1).assertOneLine("-16383", "--partial");
        try (RunningServer server = RunningServer.start()) {
            CommandRun.of("load", "--to-server", "-p", server.port(), shard)
                    .exited(1)
                    .assertOneLine("--partial");
        }
        load("--partial", shard).exited(0);
        Path config = Files.writeString(directory.resolve("conf"), "cluster-enabled yes\n");
        CommandRun.of("load", "--config", config, "--dir", directory.resolve("node"), shard)
                .exited(0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void refusesASmallShardThatHasSlotRecords(boolean isOfValkey) throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        file.writeBytes(Latin1.bytes("REDIS0011" + (isOfValkey ? "\u00fa\11slot-info\0050,1,0" : "\u00f4\0\1\0")));
        IntStream.range(0, 300)
                .mapToObj(i -> "key:" + i)
                .filter(key -> KeySlot.of(bytes(key)) < 10_000)
                .forEach(key -> file.writeBytes(Latin1.bytes("\0" + (char) key.length() + key + "\1v")));
        file.writeBytes(Latin1.bytes("\u00ff" + "\0".repeat(Long.BYTES)));
        Path shard = Files.write(directory.resolve("small.rdb"), file.toByteArray());
        load(shard).exited(1).assertOneLine("-16383", "--partial");
        load(shard, shard).exited(1).assertOneLine("-16383", "--partial");
    }

    @Test
    @Tag("full")
    void resumesAPartialLoadWithoutTheOption() throws Exception {
        List<String> load = Stream.of("load", "--dir", data(), "--keep-millis", 0, shard("0-5460"), shard("5461-10922"))
                .map(String::valueOf)
                .toList();
        List<String> partial =
                Stream.concat(load.stream(), Stream.of("--partial")).toList();
        HaltingTool.runUntil(Step.KEYS_INGESTED, 3, directory.resolve("log"), partial);
        String messages = CommandRun.of(load.toArray()).exited(0).messages();
        assertTrue(messages.matches("(?s).*resuming with [1-9].*"), messages);
    }

    @Test
    void loadsTheDirectoryOfAClusterNode() throws IOException {
        Path config = Files.writeString(directory.resolve("conf"), "cluster-enabled yes\n");
        Path a = saveString("a.rdb", "{a}", -1, "1");
        load("--config", config, a, save("db.rdb", file -> file.string(1, bytes("k"), -1, bytes("v"))))
                .exited(1)
                .assertOneLine("db.rdb", "database 1");
        load("--config", config, a, saveString("b.rdb", "{b}", -1, "2")).exited(0);
        try (RunningServer node = RunningServer.clusterNode("--dir", data().toString());
                RespClient client = new RespClient(node.port())) {
            assertEquals(1L, client.succeed("CLUSTER", "COUNTKEYSINSLOT", client.succeed("CLUSTER", "KEYSLOT", "b")));
        }
    }

    /** With {@code --keep-millis 0}, a load stores its progress after every 1,024 keys. */
    @Test
    @Tag("full")
    void resumesAfterAKillInEachFile() throws Exception {
        List<String> files = new ArrayList<>();
        Random random = new Random(7);
        for (int shard = 0; shard < 3; shard++) {
            int number = shard;
            Path file = save(shard + ".rdb", writer -> {
                writer.library(library("" + number));
                for (int i = 0; i < 1500; i++) {
                    String key = i % 3 == 0 ? "shared:" + i : number + ":" + i;
                    if (i % 100 == 0) {
                        set(writer, key, "m" + random.nextInt(2) + ":");
                    } else {
                        writer.string(0, bytes(key), -1, bytes("v" + random.nextInt(2)));
                    }
                }
            });
            files.add((shard == 1 ? Files.write(file, gzip(Files.readAllBytes(file))) : file).toString());
        }
        List<String> load = new ArrayList<>(List.of("load", "--dir", data().toString(), "--keep-millis", "0"));
        load.addAll(files);
        List<String> preferring =
                Stream.concat(load.stream(), Stream.of("--prefer", "last")).toList();
        HaltingTool.runUntil(Step.KEYS_INGESTED, 2, directory.resolve("log"), preferring);
        CommandRun.of(load.toArray()).exited(1).assertOneLine("interrupted load", "--prefer last");
        HaltingTool.runUntil(Step.KEYS_INGESTED, 3, directory.resolve("log"), preferring);
        String messages = CommandRun.of(preferring.toArray()).exited(0).messages();
        assertTrue(messages.matches("(?s).*resuming with [1-9].*"), messages);
        CommandRun.of("rdb", "diff", "--prefer", "last", directory.resolve("?.rdb"), saved(3500))
                .exited(0);
    }
}
