package io.cairn.server.rdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.IndexDefinition;
import io.cairn.engine.entry.ModuleValue;
import io.cairn.engine.entry.StreamId;
import io.cairn.engine.entry.StreamPart;
import io.cairn.engine.entry.ValueType;
import io.cairn.snapshot.RdbFile;
import io.cairn.snapshot.digest.DumpDigest;
import io.cairn.snapshot.rdb.RdbHeader;
import io.cairn.snapshot.rdb.RdbWriteOptions;
import io.cairn.testing.Latin1;
import io.cairn.testing.server.CommandRun;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the tools for RDB files tolerate, and what they say about it. */
final class ExplainedContentIT {
    private static final byte[] KEY = Latin1.bytes("key");

    @TempDir
    private Path directory;

    private int files;

    private Path save(RdbFile.Content content) throws IOException {
        String name = files++ + ".rdb";
        RdbFile.save(directory, name, new RdbHeader(1, 1, null), RdbWriteOptions.FILE, content);
        return directory.resolve(name);
    }

    private Path stream(long entriesRead, long deliveries, String owner, String idle) throws IOException {
        StreamId id = new StreamId(1, 1);
        return save(file -> {
            file.begin(0, KEY, -1, ValueType.STREAM, 1);
            file.part(new StreamPart.Head(2 * KEY.length, false, false));
            file.part(new StreamPart.Entry(id, new byte[][] {KEY, KEY}));
            file.part(new StreamPart.State(1, id, id, new StreamId(0, 0), 1, 1));
            file.part(new StreamPart.Group(KEY, id, entriesRead, 1));
            file.part(new StreamPart.Pending(id, 5, deliveries));
            file.part(new StreamPart.Consumers(2));
            file.part(new StreamPart.Consumer(Latin1.bytes(owner), 5, 5, 1));
            file.part(new StreamPart.Claimed(id));
            file.part(new StreamPart.Consumer(Latin1.bytes(idle), 5, 5, 0));
            file.end();
        });
    }

    private static void assertExplained(Path left, Path right, String line) {
        CommandRun.of("rdb", "diff", left, right).exited(0).assertOneLine("--strict");
        assertEquals(
                line + "\n",
                CommandRun.of("rdb", "diff", "--strict", left, right).exited(1).out());
    }

    @Test
    void stateThatRedisDoesNotReplicateIsListedOnRequest() throws IOException {
        Path left = stream(1, 1, "a", "x");
        String start = "db=0 key=key stream groups differ in ";
        assertExplained(left, stream(-1, 1, "a", "x"), start + "entries-read");
        assertExplained(left, stream(1, 2, "a", "x"), start + "delivery times or counts");
        assertExplained(left, stream(1, 1, "a", "y"), start + "consumers without pending entries");
        CommandRun.of("rdb", "diff", left, stream(1, 1, "b", "x")).exited(1);
        CommandRun.of("load", "--dir", directory.resolve("data"), left, stream(-1, 1, "a", "x"))
                .exited(1)
                .assertOneLine("entries-read");
    }

    private Path hash(long... expiries) throws IOException {
        return save(file -> {
            file.beginTimedHash(0, KEY, -1, expiries.length, 1);
            for (int i = 0; i < expiries.length; i++) {
                file.timedPair(Latin1.bytes("field" + i), KEY, expiries[i]);
            }
            file.end();
        });
    }

    @Test
    void skipExpiredAppliesToFields() throws IOException {
        CommandRun.of("rdb", "diff", hash(-1, 5), hash(-1)).exited(1);
        CommandRun.of("rdb", "diff", "--skip-expired", hash(-1, 5), hash(-1)).exited(0);
        CommandRun.of("rdb", "diff", "--skip-expired", hash(5), save(file -> {}))
                .exited(0);
        CommandRun.of("rdb", "diff", "--skip-expired", hash(-1, 4_000_000_000_000L), hash(-1))
                .exited(1);
    }

    private static ModuleValue document(int version, String bytes) {
        return ModuleValue.of(
                version, List.of(new ModuleValue.Text(bytes.length(), new ByteArrayInputStream(Latin1.bytes(bytes)))));
    }

    private Path json(int version, String bytes) throws IOException {
        return save(file -> file.module(0, KEY, -1, ValueType.JSON, document(version, bytes)));
    }

    @Test
    void theEncodingOfADocumentDoesNotMatter() throws IOException {
        Path cbor = json(4, "\u0082\1\2");
        CommandRun.of("rdb", "diff", "--strict", cbor, json(3, "[1, 2]")).exited(0);
        CommandRun.of("rdb", "diff", cbor, json(3, "[1,3]")).exited(1);
        CommandRun.of("rdb", "diff", cbor, json(3, "[1,")).exited(2).assertOneLine("invalid JSON");

        String canonical = "[" + "\"abcdefgh\",".repeat(120_000) + "1]";
        DumpDigest unconverted = new DumpDigest();
        unconverted.module(0, KEY, -1, ValueType.JSON, document(3, canonical));
        assertTrue(CommandRun.of("rdb", "digest", json(3, " " + canonical))
                .out()
                .contains(unconverted.sum().hex()));
    }

    private static List<IndexDefinition> index(String arguments) {
        return List.of(new IndexDefinition("items", List.of(arguments.split(" ")), List.of()));
    }

    @Test
    void indexesAreComparedIfBothSidesHaveSome() throws IOException {
        Path text = save(file -> file.indexesForRedis(index("SCHEMA title TEXT")));
        Path tag = save(file -> file.indexesForRedis(index("SCHEMA title TAG")));
        assertExplained(text, save(file -> {}), "index=items only on the left");
        CommandRun.of("rdb", "diff", "--strict", text, save(file -> file.indexesForCairn(index("schema title text"))))
                .exited(0);
        assertEquals(
                "index=items definition differs\n",
                CommandRun.of("rdb", "diff", text, tag).exited(1).out());

        Path data = directory.resolve("data");
        CommandRun.of("load", "--dir", data, text, tag).exited(1).assertOneLine("index=items differs", "--prefer");
        CommandRun.of("load", "--dir", data, "--prefer", "last", text, tag).exited(0);
        Path config = Files.writeString(directory.resolve("conf"), "rdb-search-indexes yes");
        Path merged = directory.resolve("merged.rdb");
        CommandRun.of("backup", "export", data, "--dump", merged, "--config", config)
                .exited(0);
        CommandRun.of("rdb", "diff", "--strict", tag, merged).exited(0);
    }

    private JsonObject estimate(List<IndexDefinition> indexes) throws IOException {
        Path dump = save(file -> {
            file.indexesForCairn(indexes);
            for (int db = 0; db < 2; db++) {
                for (String name : List.of("a1", "a2", "b1")) {
                    file.begin(db, Latin1.bytes(name), -1, ValueType.HASH, 1);
                    file.pair(Latin1.bytes("v"), new byte[400]);
                    file.end();
                }
            }
        });
        return CommandRun.of("rdb", "report", "--json", dump).exited(0).json().getAsJsonObject("estimate");
    }

    @Test
    void theReportCountsTheGraphOfTheCoveredKeys() throws IOException {
        JsonObject with = estimate(index("PREFIX 1 a SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM 100 DISTANCE_METRIC L2"));
        long graphBytes = 2 * (4 * 100 + 8 * 16);
        assertEquals(graphBytes, with.get("graph_bytes").getAsLong());
        long without = estimate(List.of()).get("disk_to_provide_bytes").getAsLong();
        assertTrue(with.get("disk_to_provide_bytes").getAsLong() > without + graphBytes, with::toString);
    }

    @Test
    void saysThatUnreadableIndexesWereNotCompared() throws IOException {
        byte[] bytes = Files.readAllBytes(save(file -> file.indexesForRedis(index("SCHEMA title TEXT"))));
        int moduleId = ByteText.of(bytes).indexOf("\u00f7\u0081") + 2;
        bytes[moduleId + Long.BYTES - 1] = 99; // the encoding version
        Arrays.fill(bytes, bytes.length - Long.BYTES, bytes.length, (byte) 0); // no checksum
        Path newer = Files.write(directory.resolve("newer.rdb"), bytes);
        String messages = CommandRun.of("rdb", "diff", newer, newer).exited(0).messages();
        assertTrue(messages.contains("some or all search indexes"), messages);
    }

    @Test
    void namesWhatItDoesNotKnow() throws IOException {
        Path module = Files.write(
                directory.resolve("module.rdb"),
                Latin1.bytes("REDIS0009\u00f7\u0081L\u00c4\u0083\u00f80Et\0\2\2\0\u00ff" + "\0".repeat(8)));
        Path unknown = save(file -> file.indexesForCairn(index("SCHEMA area POLYGON")));
        String report =
                CommandRun.of("rdb", "report", module, unknown).exited(0).out();
        assertTrue(report.contains("TMSD-DBFd is not counted") && report.contains("items is not counted"), report);
        CommandRun.of("rdb", "diff", module, save(file -> {})).exited(0).assertOneLine("TMSD-DBFd");
    }
}
