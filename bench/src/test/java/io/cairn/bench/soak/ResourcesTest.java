package io.cairn.bench.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.bench.soak.Resources.Kind;
import io.cairn.server.backup.archive.Archive;
import io.cairn.server.backup.archive.Manifest;
import io.cairn.server.backup.archive.Origin;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ResourcesTest {
    @Test
    void ignoresWarmUpAndPeaks() {
        assertEquals(List.of(), failures(Kind.DISK, 10, 50, 90, 100, 101, 99, 104, 180, 103));
    }

    @Test
    void reportsSteadyGrowth() {
        assertEquals(
                List.of("a: RSS MiB did not level off: it grew from 216 to 228"),
                failures(Kind.MEMORY, 200, 204, 208, 212, 216, 220, 224, 228, 232));
    }

    @Test
    void allowsSmallCountsToGrowByFive() {
        assertEquals(List.of(), failures(Kind.FILES, 10, 10, 15));
        assertEquals(1, failures(Kind.FILES, 10, 10, 16).size());
    }

    @Test
    void failsWithTooFewSamples() {
        assertEquals(List.of("a: threads has too few samples"), failures(Kind.THREADS, 30, 30));
    }

    @Test
    void countsTheSpaceOfHardLinksOnce(@TempDir Path directory) throws IOException {
        Files.createLink(directory.resolve("link"), Files.write(directory.resolve("file"), new byte[1 << 20]));
        assertEquals("  files 2  disk MiB 1", new Resources().sampleDirectory("a", directory));
    }

    @Test
    void judgesAnArchiveWithoutTheFilesThatItsLatestBaseBackupReplaced(@TempDir Path archive) throws IOException {
        assertEquals("  files 0  disk MiB 0  replaced MiB 0", new Resources().sampleArchive(archive));
        addBaseBackup(archive, 1_000, 1, 2);
        assertEquals("  files 4  disk MiB 3  replaced MiB 0", new Resources().sampleArchive(archive));
        addBaseBackup(archive, 2_000, 1, 4);
        assertEquals("  files 5  disk MiB 5  replaced MiB 2", new Resources().sampleArchive(archive));
    }

    @Test
    void judgesTheFilesOfAnArchiveThatPruningShouldHaveDeleted(@TempDir Path archive) throws IOException {
        addBaseBackup(archive, 1_000, 8);
        addBaseBackup(archive, 2_000, 2);
        addBaseBackup(archive, 3_000, 1);
        assertEquals("  files 6  disk MiB 9  replaced MiB 2", new Resources().sampleArchive(archive));
        Files.delete(Archive.open(archive.toString()).manifests().stream()
                .map(manifest -> archive.resolve(Archive.BASES).resolve(manifest.name()))
                .findFirst()
                .orElseThrow());
        assertEquals("  files 5  disk MiB 9  replaced MiB 2", new Resources().sampleArchive(archive));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/data/%d.sst", "/data/search/e2050e/_%d_Lucene912_0.doc"})
    void countsTheDescriptorOfADataFileOnlyIfItIsADuplicateOrTheFileIsDeleted(String file, @TempDir Path process)
            throws IOException {
        Path links = Files.createDirectory(process.resolve("fd"));
        String second = file.replace("%d", "2");
        List<String> targets =
                List.of("socket:[7]", file.replace("%d", "1"), second, second, file.replace("%d", "3") + " (deleted)");
        for (int i = 0; i < targets.size(); i++) {
            Files.createSymbolicLink(links.resolve(Integer.toString(i)), Path.of(targets.get(i)));
        }
        assertEquals(3, Resources.descriptors(process));
    }

    /** Adds a base backup with files of the given sizes. A size identifies its file. */
    private static void addBaseBackup(Path archive, long takenMillis, int... megabytes) throws IOException {
        Archive.make(archive.toString());
        List<Manifest.RowFile> files = new ArrayList<>();
        for (int size : megabytes) {
            String sum = Integer.toHexString(size).repeat(64);
            write(archive.resolve(Archive.rowsName(sum)), new byte[size << 20]);
            files.add(new Manifest.RowFile(size + ".sst", sum, size << 20));
        }
        Manifest.Lineage lineage = new Manifest.Lineage("", null, "", takenMillis);
        WalIdentity identity = WalIdentity.of("a".repeat(40));
        Manifest base = new Manifest(
                Manifest.VERSION,
                takenMillis,
                0,
                lineage,
                identity,
                0,
                -1,
                16,
                false,
                "1",
                0,
                files,
                Origin.UNKNOWN,
                takenMillis);
        write(archive.resolve(Archive.manifestName(base)), base.text().getBytes(StandardCharsets.UTF_8));
    }

    private static void write(Path file, byte[] contents) throws IOException {
        Files.createDirectories(file.getParent());
        Files.write(file, contents);
    }

    private static List<String> failures(Kind kind, long... values) {
        Resources resources = new Resources();
        for (long value : values) {
            resources.add("a", kind, value);
        }
        List<String> failures = new ArrayList<>();
        resources.judge(failures::add);
        return failures;
    }
}
