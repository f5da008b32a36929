package io.cairn.bench.soak;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.bench.soak.Resources.Kind;
import java.io.IOException;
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
