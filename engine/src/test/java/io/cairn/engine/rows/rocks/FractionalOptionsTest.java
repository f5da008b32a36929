package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.rows.Family;
import io.cairn.testing.LiveDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks what Cairn assumes about RocksDB in order to do without its locale-dependent calls. */
class FractionalOptionsTest {
    private static final String CUTOFF = "blob_garbage_collection_age_cutoff";

    @TempDir
    Path directory;

    private RocksDatabase open(String familyOptions) {
        RocksOptions options = RocksOptions.small().withFamilyOption(familyOptions);
        return RocksDatabase.open(directory, new RocksTuning(options, RocksTuning.Purpose.LIVE), false);
    }

    @ParameterizedTest
    @CsvSource({"0.25, 25E-2", ".5, 5E-1", "10., 10E0", "-1.5e3, -15E2", "7, 7", "half, half"})
    void writesFractionsWithoutASeparator(String configured, String passed) {
        Properties options = new Properties();
        options.setProperty(CUTOFF, configured);
        options.setProperty("target_file_size_multiplier", configured);
        FractionalOptions.rewrite(options);
        assertEquals(passed, options.getProperty(CUTOFF));
        assertEquals(configured, options.getProperty("target_file_size_multiplier"));
    }

    @Test
    void changesAnOptionOfAnOpenDatabase() {
        RocksDatabase database = open("ttl=0");
        try {
            for (double cutoff : new double[] {0.5, 0x1p-40, 1, 0}) {
                database.work("test", db -> {
                    db.setOptions(database.handle(Family.ROWS), FractionalOptions.change(CUTOFF, cutoff));
                    assertEquals(
                            cutoff, db.getOptions(database.handle(Family.ROWS)).blobGarbageCollectionAgeCutoff(), 1e-6);
                });
            }
        } finally {
            database.close();
        }
    }

    @Test
    void namesEveryFractionalOptionOfThisRocksDb() throws IOException {
        open("ttl=0").close();
        Path file = LiveDirectory.files(directory).stream()
                .filter(each -> each.toString().matches(".*/OPTIONS-\\d+"))
                .max(Comparator.naturalOrder())
                .orElseThrow();
        String text = Files.readString(file);
        Set<String> fractional = text.substring(text.indexOf("[DBOptions]"), text.indexOf("[TableOptions"))
                .lines()
                .filter(line -> line.matches(".*\\d\\.\\d{6}.*"))
                .map(line -> line.substring(0, line.indexOf('=')).strip())
                .collect(Collectors.toSet());
        assertEquals(FractionalOptions.NAMES, fractional);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ttl=0", "target_file_size_base=4194304", "max_compaction_bytes=123456789"})
    void knowsTheCompactionLimitThatRocksDbApplies(String familyOptions) {
        RocksDatabase database = open(familyOptions);
        try {
            for (Family family : Family.values()) {
                database.work(
                        "test",
                        db -> assertEquals(
                                db.getOptions(database.handle(family)).maxCompactionBytes(),
                                database.options(family).compactionBytes()));
            }
        } finally {
            database.close();
        }
    }
}
