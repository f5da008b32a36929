package io.cairn.engine.rows.compaction;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how many blob files one compaction may rewrite. */
class BlobCollectionTest {
    @ParameterizedTest
    @CsvSource({"0, 20, 1", "10, 20, 1", "11, 20, 0.5", "60, 20, 0.125", "1000, 2, 0.0009765625"})
    void rewritesOnlyWhatFitsIntoHalfOfTheFreeSpace(long liveGigabytes, long freeGigabytes, double cutoff) {
        assertEquals(cutoff, BlobCollection.cutoff(liveGigabytes << 30, freeGigabytes << 30));
    }
}
