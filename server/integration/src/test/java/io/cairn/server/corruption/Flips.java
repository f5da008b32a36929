package io.cairn.server.corruption;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.server.cli.Cairn;
import io.cairn.server.tool.Console;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.peer.Await;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.server.RunningServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import org.rocksdb.LiveFileMetaData;

/** Corrupts SST files, and runs the commands that find and repair them. */
public final class Flips {
    private Flips() {}

    /** Flushes, and returns the newest SST file of a column family. */
    public static Path newestFile(RunningServer server, Family family) {
        RocksRowStore store = (RocksRowStore) server.context().keyspace().store();
        store.flush();
        LiveFileMetaData file = store.db().getLiveFilesMetaData().stream()
                .filter(each ->
                        new String(each.columnFamilyName(), StandardCharsets.US_ASCII).equals(family.columnFamily()))
                .max(Comparator.comparing(LiveFileMetaData::fileName))
                .orElseThrow();
        return Path.of(file.path(), file.fileName());
    }

    public static void flip(Path file, long position) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(position);
            int value = bytes.read();
            bytes.seek(position);
            bytes.write(value ^ 1);
        }
    }

    /** Flips a bit in each SST file that contains a text. */
    public static void flip(Path directory, String text) throws IOException {
        boolean isFound = false;
        for (Path file : LiveDirectory.files(directory)) {
            int at = file.toString().endsWith(".sst")
                    ? Files.readString(file, StandardCharsets.ISO_8859_1).indexOf(text)
                    : -1;
            if (at >= 0) {
                flip(file, at);
                isFound = true;
            }
        }
        assertTrue(isFound, "no file has the text");
    }

    /** Runs a repair with the given arguments, and returns the number of lost keys. */
    public static long repair(RespClient client, Object... command) throws IOException {
        client.succeed(command);
        Await.awaitInfo(client, "repair_in_progress:0");
        String info = client.text("INFO", "persistence");
        assertTrue(info.contains("repair_last_status:ok"), Await.field(info, "repair_detail"));
        return Long.parseLong(Await.field(info, "repair_lost_keys"));
    }

    /** Runs {@code cairn salvage}, which must create the new directory, and returns its output. */
    public static String salvage(Path source, Path target) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        int status = Cairn.run(Console.of(out, out), new String[] {"salvage", source.toString(), target.toString()});
        String text = out.toString(StandardCharsets.ISO_8859_1);
        assertTrue(status == (text.startsWith("lost") ? 3 : 0), text);
        return text;
    }
}
