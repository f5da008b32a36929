package io.cairn.server.backup.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.backup.storage.ArchiveFile;
import io.cairn.server.backup.storage.Checksums;
import io.cairn.server.backup.tool.ToolRun;
import io.cairn.testing.LiveDirectory;
import io.cairn.testing.peer.RespClient;
import io.cairn.testing.peer.S3Server;
import io.cairn.testing.server.RunningServer;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Data files that are corrupt before they are archived, and those that an interrupted restore has copied. */
final class DataFilesIT {
    private static final int KEYS = 200;

    @TempDir
    private Path directory;

    private Path archive() {
        return directory.resolve("s3/buckets/" + S3Server.BUCKET + "/a");
    }

    /** Takes a base backup whose largest files are an SST file and a blob file. */
    private Manifest fillAndBackUp(RespClient client) throws IOException {
        Random random = new Random(1);
        for (int i = 0; i < KEYS; i++) {
            byte[] value = new byte[i == 0 ? 300_000 : 200];
            random.nextBytes(value);
            client.succeed("HSET", "key" + i, "field", value);
        }
        client.succeed("BACKUP", "TO", Archive.make(archive().toString()).location());
        return Catalog.read(Archive.open(archive().toString())).bases().get(0);
    }

    private static Manifest.RowFile largest(Manifest base, String suffix) {
        return base.files().stream()
                .filter(file -> file.name().endsWith(suffix))
                .max(Comparator.comparingLong(Manifest.RowFile::bytes))
                .orElseThrow();
    }

    private static Path find(Path root, String name) {
        return LiveDirectory.files(root).stream()
                .filter(file -> file.endsWith(name))
                .findFirst()
                .orElseThrow();
    }

    private static void flipAByte(Path file) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(bytes.length() / 2);
            int old = bytes.read();
            bytes.seek(bytes.length() / 2);
            bytes.write(~old);
        }
    }

    private static void assertFails(String reason, Object... args) {
        ToolRun run = ToolRun.of(args);
        assertTrue(run.status() == 1 && run.messages().contains(reason), run.toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {".sst", ".blob"})
    void aCorruptFileIsNeitherArchivedNorAccepted(String suffix) throws IOException {
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port())) {
            Manifest base = fillAndBackUp(client);
            String name = largest(base, suffix).name();
            Path file = find(server.directory(), name);
            flipAByte(file);
            assertFails("data file " + name + " is corrupt", "take", archive(), "-p", server.port());
            server.scheduler().awaitIdle("scrub");
            assertTrue(client.text("INFO", "health").contains("code=corrupt_data"));
            assertTrue(client.text("INFO").contains("corrupt_detail:" + name));
            ToolRun.succeed("verify", archive());

            archiveWithoutVerifying(base, file);
            assertFails("data file " + name + " is corrupt", "take", archive(), "-p", server.port());
            String reason = name + ", which was already corrupt";
            assertFails(reason, "verify", archive());
            try (S3Server s3 = new S3Server(directory.resolve("s3"))) {
                assertFails(reason, "verify", s3.url("a"));
            }
            assertFails(reason, "restore", archive(), directory.resolve("restored"));
            assertFalse(Files.exists(directory.resolve("restored/CURRENT")));
            ToolRun.succeed("restore", archive(), directory.resolve("restored"), "--base", base.name());
        }
    }

    /** Adds a later base backup with the present contents of a file, as earlier releases did. */
    private void archiveWithoutVerifying(Manifest base, Path file) throws IOException {
        Manifest.RowFile corrupt = new Manifest.RowFile(
                file.getFileName().toString(),
                Checksums.of(ArchiveFile.local(file), Checksums.Pace.FAST),
                Files.size(file));
        List<Manifest.RowFile> files = new ArrayList<>(base.files());
        files.replaceAll(each -> each.name().equals(corrupt.name()) ? corrupt : each);
        Manifest later = new Manifest(
                base.format(),
                base.takenMillis() + 1,
                base.recordMillis(),
                new Manifest.Lineage("", null, "", base.lineage().sequence() + 1),
                base.identity(),
                base.offset(),
                base.streamDb(),
                base.databases(),
                base.slots(),
                base.version(),
                base.keys(),
                files,
                base.origin(),
                base.currentMillis());
        Files.copy(file, archive().resolve(Archive.rowsName(corrupt.sum())));
        Files.writeString(archive().resolve(Archive.manifestName(later)), later.text());
    }

    /** A directory in place of a file of the archive causes an I/O error when that file is read. */
    @Test
    void anInterruptedRestoreKeepsItsIntactFilesEvenIfTheArchiveHasAdvanced() throws IOException {
        Path restored = directory.resolve("restored");
        try (RunningServer server = RunningServer.start();
                RespClient client = new RespClient(server.port())) {
            Manifest base = fillAndBackUp(client);
            Path last = stored(base.files().get(base.files().size() - 1));
            byte[] contents = Files.readAllBytes(last);
            Files.delete(last);
            Files.createDirectory(last);
            assertFails("directory", "restore", archive(), restored);
            Files.delete(last);
            Files.write(last, contents);

            client.succeed("SET", "later", "1");
            ToolRun.succeed("take", archive(), "-p", server.port());
            Path damaged = find(restored, largest(base, ".sst").name());
            flipAByte(damaged);
            Files.writeString(damaged.resolveSibling("999999.sst"), "of another base backup");
            flipAByte(stored(largest(base, ".blob"))); // so that the restore fails if it reads this file again
            ToolRun.succeed("restore", archive(), restored);
            assertFalse(Files.exists(damaged.resolveSibling("999999.sst")));
            try (RunningServer copy = RunningServer.start("--dir", restored.toString());
                    RespClient reader = new RespClient(copy.port())) {
                assertEquals(KEYS + 1L, reader.call("DBSIZE"));
                for (int i = 0; i < KEYS; i++) {
                    assertEquals(client.text("HGET", "key" + i, "field"), reader.text("HGET", "key" + i, "field"));
                }
            }
        }
    }

    private Path stored(Manifest.RowFile file) {
        return archive().resolve(Archive.rowsName(file.sum()));
    }
}
