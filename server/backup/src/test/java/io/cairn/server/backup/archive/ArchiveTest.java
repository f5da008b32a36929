package io.cairn.server.backup.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.platform.time.Clock;
import io.cairn.server.backup.restore.Expiring;
import io.cairn.server.backup.restore.Restorer;
import io.cairn.server.backup.restore.Target;
import io.cairn.server.backup.storage.Checksums;
import io.cairn.server.backup.storage.IoErrors;
import io.cairn.server.backup.storage.Storage;
import io.cairn.server.config.ConfigFile;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.EngineSettings;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Pruning, verification and the files of an archive, without a server. */
final class ArchiveTest {
    private static final long TAKEN = 1_797_689_002_345L;
    private static final long GIB = 1L << 30;

    @TempDir
    private Path dir;

    private SampleArchive sample;
    private Archive archive;

    @BeforeEach
    void makeArchive() throws IOException {
        sample = new SampleArchive(dir);
        archive = sample.archive;
    }

    @Test
    void pruningDeletesUnfinishedDataFilesButNotUnfinishedParts() throws IOException {
        LogPart former = sample.part(SampleArchive.history(10), ChainLink.unchained(0), 100, 200);
        LogPart present = sample.part(SampleArchive.history(300), ChainLink.unchained(0), 300, 400);
        Path unfinished = sample.write(Archive.partName(former) + Storage.UNFINISHED, "half");
        Path rows = sample.write(Archive.rowsName(Checksums.of("rows")) + Storage.UNFINISHED, "half");
        sample.base(present, TAKEN);
        Pruning.run(archive, 1, TAKEN);
        assertFalse(former.file().exists());
        assertFalse(present.file().exists());
        assertFalse(Files.exists(rows));
        assertTrue(Files.exists(unfinished), "parts are written without the lock");
    }

    @Test
    void pruningDeletesNothingIfTheLatestBaseBackupIsIncomplete() throws IOException {
        sample.standalone(TAKEN);
        sample.standalone(TAKEN + 1, SampleArchive.rows("lost"));
        assertThrows(CorruptBackupException.class, () -> Pruning.run(archive, 1, Long.MAX_VALUE));
        assertEquals(2, archive.manifests().size());
    }

    @Test
    void pruningDeletesNothingIfADataFileOfTheLatestBaseBackupIsTruncated() throws IOException {
        sample.standalone(TAKEN);
        sample.standalone(TAKEN + 1, SampleArchive.rows("rows"));
        Files.writeString(sample.store("rows"), "ro");
        assertThrows(CorruptBackupException.class, () -> Pruning.run(archive, 1, Long.MAX_VALUE));
        assertEquals(2, archive.manifests().size());
    }

    /** Without a lock, a base backup can complete during a prune, and a second prune can delete its announcement. */
    @Test
    void pruningKeepsTheFilesOfABaseBackupThatItHasNotSeen() throws IOException {
        Manifest seen = sample.standalone(TAKEN);
        Path rows = sample.store("rows");
        sample.standalone(TAKEN + 1, SampleArchive.rows("rows"));
        assertEquals(0, Pruning.deleteRows(archive, List.of(seen), List.of()));
        assertTrue(Files.exists(rows));
    }

    /** Java reports a directory without search permission and a loop of links alike as "does not exist". */
    @Test
    void anInaccessibleDirectoryIsNotReportedAsEmpty() throws IOException {
        Path loop = Files.createSymbolicLink(dir.resolve("loop"), dir.resolve("loop"));
        assertThrows(FileSystemException.class, () -> Archive.open(loop.toString()));
        String reason = IoErrors.reason(new AccessDeniedException("/backup"));
        assertTrue(reason.startsWith("permission denied for /backup: the server runs as user "), reason);
    }

    /** Extra base backups do not shorten the retention period. */
    @Test
    void pruningKeepsTheRequestedCountAndRecentBackups() throws IOException {
        for (int i = 0; i < 5; i++) {
            sample.standalone(TAKEN + i);
        }
        assertEquals(0, Pruning.run(archive, 1, TAKEN - 1).bases());
        assertEquals(2, Pruning.run(archive, 1, TAKEN + 1).bases());
        assertEquals(TAKEN + 2, Catalog.read(archive).bases().get(0).takenMillis());
        assertEquals(1, Pruning.run(archive, 2, Long.MAX_VALUE).bases());
        assertEquals(2, Catalog.read(archive).bases().size());
    }

    /** The first data file is a pipe, so that the prune happens in the middle of the verification. */
    @Test
    void concurrentPruneDoesNotFailVerification() throws Exception {
        Manifest.RowFile first = new Manifest.RowFile("OPTIONS-1", Checksums.of("first"), 5);
        Manifest.RowFile second = new Manifest.RowFile("OPTIONS-2", Checksums.of("second"), 6);
        sample.standalone(TAKEN, first, second);
        sample.standalone(TAKEN + 1, second);
        sample.standalone(TAKEN + 2);
        Path pipe = Files.createDirectories(sample.root.resolve(Archive.ROWS)).resolve(first.sum());
        assertEquals(
                0,
                new ProcessBuilder("mkfifo", pipe.toString())
                        .inheritIO()
                        .start()
                        .waitFor());
        sample.store("second");
        FutureTask<Verification> verified = new FutureTask<>(() -> Verification.of(archive, (files, ofFiles) -> {}));
        new Thread(verified, "verification").start();
        try (OutputStream rows = Files.newOutputStream(pipe)) { // waits until it is read
            assertEquals(2, Pruning.run(archive, 1, Long.MAX_VALUE).bases());
            rows.write("first".getBytes(StandardCharsets.US_ASCII));
        }
        assertEquals(List.of(), verified.get().faults());
    }

    private String refusal(Path directory) {
        Configuration configuration = new Configuration();
        ConfigFile.load(configuration, "--dir", directory.toString());
        EngineOptions options = new EngineSettings(configuration).options();
        Restorer restorer = new Restorer(archive, Clock.SYSTEM, text -> {}, StepObserver.NONE);
        return String.valueOf(assertThrows(
                        IOException.class, () -> restorer.restore(Target.LATEST, base -> options, Expiring.AS_IT_WAS))
                .getMessage());
    }

    /** The files of an interrupted restore count as free space, or it could never be resumed. */
    @Test
    void restoreRequiresEnoughFreeSpace() throws IOException {
        long usable = Files.getFileStore(dir).getUsableSpace();
        sample.standalone(TAKEN, new Manifest.RowFile("000001.sst", "abc", usable + 500 * GIB));
        sample.write("rows/abc", "");
        Path restored = dir.resolve("restored");
        String refused = refusal(restored);
        assertTrue(refused.contains("has too little free space"), refused);
        assertFalse(Files.exists(restored));
        Files.createDirectories(restored.resolve("gen-000001"));
        Files.writeString(restored.resolve("RESTORING"), "cairn 1 gen-000001 copying\n");
        try (RandomAccessFile left = new RandomAccessFile(
                restored.resolve("gen-000001").resolve("rows").toFile(), "rw")) {
            left.setLength(1000 * GIB); // takes no room
        }
        String damaged = refusal(restored);
        assertTrue(damaged.contains("abc is damaged"), damaged);
    }
}
