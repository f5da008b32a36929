package io.cairn.server.load;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import io.cairn.platform.files.LocalFiles;
import io.cairn.server.cli.Cairn;
import io.cairn.server.tool.Console;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.digest.DumpDiff;
import io.cairn.snapshot.rdb.CorruptRdbException;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbReadOptions;
import io.cairn.testing.dataset.Peers;
import io.cairn.testing.dataset.RandomDump;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RedisProcess;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.CommandRun;
import io.cairn.testing.server.RunningServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import net.jpountz.lz4.LZ4FrameOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the data that {@code cairn load} imports with what a real Redis loads from the same files. */
final class LoadIT {
    private final ByteArrayOutputStream told = new ByteArrayOutputStream();

    @TempDir
    private Path directory;

    private int load(Object... args) {
        List<String> all = new ArrayList<>(
                List.of("load", "--dir", directory.resolve("data").toString()));
        for (Object arg : args) {
            all.add(arg.toString());
        }
        return Cairn.run(Console.of(told, told), all.toArray(String[]::new));
    }

    private String told() {
        return told.toString(UTF_8);
    }

    private void assertLoads(Object... args) {
        assertEquals(0, load(args), this::told);
    }

    /** A server that begins with what was loaded has what a Redis has saved. */
    private void assertServes(Path saved) throws IOException {
        DumpDiff diff = new DumpDiff();
        read(saved, diff, true);
        try (RunningServer server =
                        RunningServer.start("--dir", directory.resolve("data").toString(), "--dbfilename", "ours.rdb");
                RespClient client = new RespClient(server.port())) {
            client.succeed("SAVE");
            read(directory.resolve("data/ours.rdb"), diff, false);
        }
        assertEquals(List.of(), diff.differences(10));
    }

    private static void read(Path file, DumpDiff diff, boolean isLeft) throws IOException {
        RdbFile.load(file, isLeft ? diff.left() : diff.right(), RdbEvents.NONE, RdbReadOptions.DEFAULT);
    }

    @Test
    void reportsTheResultAsJson() throws IOException {
        Path commands = Files.writeString(directory.resolve("commands"), "SET a x\r\nINCR a\r\nSET b 1\r\n");
        JsonObject result = CommandRun.of(
                        "load", "--dir", directory.resolve("data"), "--skip-errors", "--json", commands)
                .exited(0)
                .json();
        assertEquals(2, result.get("keys").getAsInt());
        assertEquals(1, result.get("failed_commands").getAsInt());
    }

    @Test
    void loadsADumpFile() throws IOException {
        Path dump = directory.resolve("dump.rdb");
        try (RedisProcess redis = RedisProcess.start(directory);
                RespClient client = redis.client()) {
            RandomDump.of(3, 2000).drain(Peers.filling(client));
            for (int i = 1; i < 300; i++) {
                client.succeed("XADD", "stream", i + "-0", "field", "value " + i);
            }
            client.succeed("XGROUP", "CREATE", "stream", "group", "0");
            client.succeed("XREADGROUP", "GROUP", "group", "c", "COUNT", "9", "STREAMS", "stream", ">");
            client.succeed("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 1 end)");
            client.succeed("SAVE");
        }
        assertLoads(Files.move(dump, directory.resolve("any name")));
        assertServes(directory.resolve("any name"));
    }

    @Test
    void loadsAppendOnlyFiles() throws IOException, InterruptedException {
        Path redisDirectory = Files.createDirectory(directory.resolve("redis"));
        try (RedisProcess redis = RedisProcess.start(redisDirectory, "--appendonly", "yes");
                RespClient client = redis.client()) {
            RandomDump.of(4, 500).drain(Peers.filling(client));
            client.succeed("BGREWRITEAOF");
            Await.await(
                    "the base file is written",
                    () -> client.text("INFO", "persistence").contains("aof_rewrite_in_progress:0"));
            client.succeed("SELECT", "2");
            client.succeed("MSET", "behind", "the base", "number", "41");
            client.succeed("INCR", "number");
            client.succeed("EVAL", "return redis.call('rpush', KEYS[1], 1, 2)", "1", "scripted");
            client.succeed("SAVE");
        }
        Path files = redisDirectory.resolve("appendonlydir");
        assertLoads(files);
        assertServes(redisDirectory.resolve("dump.rdb"));
        assertLoads("--replace", files.resolve("appendonly.aof.manifest"));
        assertServes(redisDirectory.resolve("dump.rdb"));
    }

    // ---- commands

    private Path write(String text, Charset charset) throws IOException {
        return Files.write(directory.resolve("commands"), text.getBytes(charset));
    }

    private void assertHolds(String... keysAndValues) throws IOException {
        try (RunningServer server =
                        RunningServer.start("--dir", directory.resolve("data").toString());
                RespClient client = new RespClient(server.port())) {
            for (int i = 0; i < keysAndValues.length; i += 2) {
                assertEquals(keysAndValues[i + 1], client.text("GET", keysAndValues[i]), keysAndValues[i]);
            }
            assertEquals(keysAndValues.length / 2L, client.call("DBSIZE"));
        }
    }

    @Test
    void loadsInlineCommandsAsTypedAndSaved() throws IOException {
        String lines = """
                # copied from the manual

                AUTH secret
                SET plain 1
                  set "two words" 'it\\'s'
                SELECT 5
                SET elsewhere 1
                SELECT 0
                SET bytes "\\x41\\t\\"b\\""
                SET umlaut \u00fc""";
        for (String form : List.of("UTF-8", "UTF-8 mark", "UTF-8 CRLF", "UTF-16LE mark", "UTF-16BE mark CRLF")) {
            String text = form.contains("CRLF") ? lines.replace("\n", "\r\n") : lines;
            write((form.contains("mark") ? "\ufeff" : "") + text, Charset.forName(form.split(" ")[0]));
            assertLoads("--replace", directory.resolve("commands"));
            assertHolds("plain", "1", "two words", "it's", "bytes", "A\t\"b\"", "umlaut", "\u00c3\u00bc");
        }
    }

    @Test
    void loadsSeveralFilesInOrder() throws IOException {
        Path first = Files.writeString(directory.resolve("first"), "SELECT 3\nSET a 1");
        Path second =
                Files.writeString(directory.resolve("second"), "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n \r\n\n");
        Path third = Files.writeString(directory.resolve("third"), "INCR a\nINCR b\n");
        assertLoads(first, second, third);
        assertHolds("a", "2", "b", "1");
    }

    @Test
    void skipsFailedCommandsOnRequest() throws IOException {
        write("SELECT 0\nSET a 1\nLPUSH a 1\nMULTI\nSET b 1\nLPUSH b 1\nEXEC\nNONSENSE\nINCR a", UTF_8);
        assertLoads("--skip-errors", directory.resolve("commands"));
        assertTrue(told().contains("3 commands failed"), told());
        assertHolds("a", "2");
    }

    // ---- refusals

    private void assertRefused(String message, Object... args) {
        told.reset();
        assertEquals(1, load(args), () -> message + " <- " + told());
        assertTrue(told().contains(message), told());
        assertEquals(1, told().lines().count(), told());
    }

    @Test
    void refusesAnInputThatIsNotARegularFile() {
        assertRefused("/dev/null is a pipe or a device", "/dev/null");
    }

    @Test
    void reportsErrorAndPositionAndLeavesNoData() throws IOException {
        String set = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n";
        String[][] wrong = {
            {"", "is empty"},
            {"\0\0\0\0", "is not a dump file"},
            {"{\"k\": \"v\"}", "it begins with \"{\"k\": \"v\"}\""},
            {"\u001f\u008b\b", "compressed with gzip"},
            {"VCS\1\1\0\1", "the LZ4 frame ends too early"},
            {"VCS\1\2\0\1", "save it again with rdbcompression yes"},
            {"REDIS0017\0\1k\1v\41\1b\1", "RDB type 33 (Roaring bitmap) is not supported"},
            {"VALKEY081\0\1k\1v\u00f2*1", "RDB opcode 242 (embedded command) is not supported"},
            {"REDIS0099", "version 99 is not supported"},
            {"REDIS0011\u00fe\0\0\1k\1v\u00ff12345678", "checksum"},
            {"REDIS0011\u00fe\0\0\1k\5v", "ends too early"},
            {
                set + set.substring(0, 20),
                "ends within a command or a transaction that begins at position " + set.length()
            },
            {set + "*1\r\n$5\r\nMULTI\r\n" + set, "that begins at position " + set.length()},
            {set + "nonsense\r\n" + set, "corrupt at position " + set.length()},
            {set.replace("\r", ""), "CR LF"},
            {"SET k v\n\n# so\nSET k \"v\nSET l v", "line 4: unbalanced quotes"},
            {"RPUSH l a\rRPUSH m b\r", "CR line endings"},
            {"SET k v\nHSET k f v", "line 2: command HSET cannot be run: WRONGTYPE"},
            {"good morning", "line 1: command good"},
            {"SELECT 16\nSET k v", "databases"},
        };
        for (String[] each : wrong) {
            assertRefused(each[1], write(each[0], ISO_8859_1));
        }
        try (Stream<Path> left = Files.list(directory.resolve("data"))) {
            assertEquals(List.of(directory.resolve("data/LOCK")), left.toList());
        }
        assertRefused("does not exist", directory.resolve("missing"));
        Path snapshot = Files.writeString(directory.resolve("snapshot"), "REDIS0011");
        assertRefused("only the first file may", write("SET k v", UTF_8), snapshot);
        assertLoads(write("SET k v", UTF_8));
        assertHolds("k", "v");
    }

    @Test
    void acceptsATruncatedFileOnRequest() throws IOException {
        assertLoads("--truncated", write("SET k v\nMULTI\nSET k w", UTF_8));
        assertHolds("k", "v");
    }

    @Test
    void replacesExistingDataOnlyOnRequest() throws IOException {
        Path commands = write("SET new 1", UTF_8);
        try (RunningServer server =
                        RunningServer.start("--dir", directory.resolve("data").toString());
                RespClient client = new RespClient(server.port())) {
            assertRefused("is in use by a running instance", commands);
            client.succeed("SET", "old", "1");
        }
        assertRefused("holds data already", commands);
        assertRefused("NONSENSE", "--replace", Files.writeString(directory.resolve("wrong"), "SET k 1\nNONSENSE"));
        assertHolds("old", "1");
        assertLoads("--replace", commands);
        assertHolds("new", "1");
    }

    @Test
    void recordsLoadedFilesInTheDataDirectoryAsKnown() throws IOException {
        Path file = directory.resolve("data/appendonly.aof");
        Files.createDirectories(file.getParent());
        assertLoads(Files.writeString(file, "SET k v"));
        assertTrue(Files.readString(directory.resolve("data/KNOWN-FILES")).contains(" appendonly.aof"));
        assertHolds("k", "v");
    }

    @Test
    void loadsIntoTheDirectoryOfAnEmptyServer() throws IOException {
        assertHolds();
        assertHolds();
        assertLoads(write("SET k v", UTF_8));
        assertHolds("k", "v");
    }

    /** The file follows the description of the format, because no release of Valkey that writes it is among the peers. */
    @Test
    void everyReaderOfDumpFilesTakesValkeysLz4() throws IOException {
        Path plain = directory.resolve("dump.rdb");
        try (RedisProcess redis = RedisProcess.start(directory, "--rdbcompression", "no");
                RespClient client = redis.client()) {
            RandomDump.of(5, 200).drain(Peers.filling(client));
            client.succeed("SAVE");
        }
        byte[] rdb = Files.readAllBytes(plain);
        rdb[rdb.length - 1] ^= 1; // the checksums of the frame replace the CRC64
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.write("VCS\1\1\0\1".getBytes(UTF_8));
        try (OutputStream frame = new LZ4FrameOutputStream(
                bytes,
                LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB,
                LZ4FrameOutputStream.FLG.Bits.BLOCK_INDEPENDENCE,
                LZ4FrameOutputStream.FLG.Bits.CONTENT_CHECKSUM)) {
            frame.write(rdb);
        }
        byte[] compressed = bytes.toByteArray();
        Path file = Files.write(directory.resolve("valkey.rdb"), compressed);

        CommandRun.of("rdb", "diff", plain, file).exited(0);
        CommandRun.of("rdb", "report", file).exited(0);
        assertLoads(file);
        assertServes(plain);

        LocalFiles.deleteRecursively(directory.resolve("data"));
        Files.copy(file, Files.createDirectory(directory.resolve("data")).resolve("ours.rdb"));
        assertServes(plain); // the first start loads the file, and SAVE replaces it

        compressed[compressed.length - 1] ^= 1;
        Files.write(file, compressed);
        LocalFiles.deleteRecursively(directory.resolve("data"));
        assertRefused("fails the checksum of its content", file.toString());
        assertThrows(CorruptRdbException.class, () -> read(file, new DumpDiff(), true));
    }
}
