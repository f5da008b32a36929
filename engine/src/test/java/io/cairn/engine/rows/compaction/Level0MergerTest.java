package io.cairn.engine.rows.compaction;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.rows.Family;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the size at which level 0 is left to RocksDB. */
class Level0MergerTest {
    @ParameterizedTest
    @CsvSource({"EXPIRES, 60, 60", "EXPIRES, 600, 600", "META, 60, 60", "META, 150, 96", "META, 600, 200"})
    void level0GrowsToTheBaseLevelUnlessLookupsWouldCheckMoreFiles(Family family, long baseMib, long level0Mib) {
        assertEquals(level0Mib << 20, Level0Merger.worthBytes(family, baseMib << 20));
    }
}
