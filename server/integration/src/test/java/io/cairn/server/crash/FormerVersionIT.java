package io.cairn.server.crash;

import static io.cairn.snapshot.peer.Await.awaitText;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.support.RunningServer;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.digest.DumpDigest;
import io.cairn.snapshot.peer.RespClient;
import io.cairn.snapshot.rdb.RdbEvents;
import io.cairn.snapshot.rdb.RdbReadOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that data directories written by earlier versions open with all their data. Each is stored in a resource file
 * of this class.
 *
 * <p>Those in {@code former} are named after the commit that wrote them. They also contain {@code expected.rdb}, which
 * that version produced by starting on a copy of the directory and running SAVE. They hold values of all types in all
 * layouts, functions, groups with pending entries and several databases, written half before a SAVE and half after it.
 * The other two were made by killing a server that had run {@link #COMMANDS}.
 */
class FormerVersionIT {
    private static final String COMMANDS = """
            SET text value
            SET number 42 PXAT 4102444800000
            SETRANGE chunks 20000 end
            RPUSH list a b c
            LPUSH rows 1 2 3 4 5 6 7 8 9
            SADD numbers 1 2 70000
            SADD set a b c d e f g h i
            HSET hash field value other 2
            HSET hashrows a 1 b 2 c 3 d 4 e 5 f 6
            HSET xtimed a 1 b 2
            HPEXPIREAT xtimed 4102444800000 FIELDS 1 a
            ZADD scores 1 a 2.5 b -inf c
            ZADD scorerows 1 a 2 b 3 c 4 d 5 e 6 f
            XADD xstream 5-1 field value
            XADD xstream 6-1 field other
            XGROUP CREATE xstream group 5-1
            SELECT 3
            SET elsewhere 1
            """;

    @TempDir
    Path directory;

    /** Rows in RocksDB behind the log, by small thresholds in all layouts. */
    @Test
    void rowsOnDisk() throws IOException {
        opensWhole("rocksdb");
    }

    /** A log that begins behind an imported dump file, in which the rows stand, and that has taken a new id since. */
    @Test
    void rowsInMemory() throws IOException {
        opensWhole("memory");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ae38518-rocksdb-closed",
                "ae38518-rocksdb-killed",
                "ae38518-memory-closed",
                "ae38518-memory-killed",
                "04c4528-rocksdb-closed",
                "04c4528-rocksdb-killed",
                "04c4528-memory-closed",
                "04c4528-memory-killed",
                "04c4528-cluster-killed"
            })
    void whatAReleasedVersionLeft(String name) throws IOException {
        unpack("former/" + name + ".zip", directory);
        DumpDigest.Sum expected = digest(directory.resolve("expected.rdb"));
        assertTrue(expected.keys() >= 18, name + " " + expected);
        Path data = directory.resolve("data");
        boolean isNode = name.contains("cluster");
        String[] options = {"--engine", name.contains("memory") ? "memory" : "rocksdb", "--dir", data.toString()};
        for (int start = 0; start < 2; start++) {
            try (RunningServer server = isNode ? RunningServer.clusterNode(options) : RunningServer.start(options);
                    RespClient client = new RespClient(server.port())) {
                assertEquals(expected, saved(client, data), "start " + start);
                if (isNode) {
                    awaitText("cluster_state:ok", () -> client.text("CLUSTER", "INFO"));
                }
                assertEquals("another", client.text("FCALL", "north", "1", "text"));
                client.succeed("SET", "text", "another"); // it can be written to, and the next start runs that
            }
            Files.delete(data.resolve("dump.rdb"));
        }
    }

    private void opensWhole(String engine) throws IOException {
        unpack(engine + ".zip", directory.resolve("data"));
        DumpDigest.Sum expected;
        try (RunningServer fresh =
                        RunningServer.start("--dir", directory.resolve("fresh").toString());
                RespClient client = new RespClient(fresh.port())) {
            for (String command : COMMANDS.lines().toList()) {
                client.succeed((Object[]) command.split(" ", -1));
            }
            expected = saved(client, directory.resolve("fresh"));
        }
        Path data = directory.resolve("data");
        for (int start = 0; start < 2; start++) {
            try (RunningServer server = RunningServer.start("--engine", engine, "--dir", data.toString());
                    RespClient client = new RespClient(server.port())) {
                assertEquals(expected, saved(client, data), "start " + start);
            }
            Files.delete(data.resolve("dump.rdb"));
        }
    }

    private static DumpDigest.Sum saved(RespClient client, Path in) throws IOException {
        client.succeed("SAVE");
        return digest(in.resolve("dump.rdb"));
    }

    private static DumpDigest.Sum digest(Path dump) throws IOException {
        DumpDigest digest = new DumpDigest();
        RdbFile.load(dump, digest, RdbEvents.NONE, RdbReadOptions.DEFAULT);
        return digest.sum();
    }

    private static void unpack(String name, Path into) throws IOException {
        InputStream packed = Objects.requireNonNull(FormerVersionIT.class.getResourceAsStream(name), name);
        try (ZipInputStream files = new ZipInputStream(packed)) {
            for (ZipEntry file = files.getNextEntry(); file != null; file = files.getNextEntry()) {
                Path to = into.resolve(file.getName());
                Files.createDirectories(Objects.requireNonNull(to.getParent()));
                Files.copy(files, to);
            }
        }
    }
}
