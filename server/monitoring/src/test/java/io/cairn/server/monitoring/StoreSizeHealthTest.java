package io.cairn.server.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.server.info.InfoValues;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Health reports a store that has outgrown its block cache or its open files. */
class StoreSizeHealthTest {
    private static final long MIB = 1 << 20;

    @Test
    void filtersThatFitAreNoProblem() {
        assertEquals(List.of(), withFilters(100).problems());
    }

    @Test
    void aRestartHelpsIfThePoolHasCapacity() {
        Problems.Problem problem = withFilters(120).problems().get(0);
        assertEquals("filters_exceed_cache", problem.code());
        assertEquals("Restart the server, which enlarges the block cache.", problem.remedy());
    }

    @Test
    void reportsHowMuchMemoryWouldHelpAndStaysReady() {
        Health health = withFilters(320);
        String remedy = health.problems().get(0).remedy();
        assertTrue(remedy.startsWith("Add about 626 MB of memory, or set rocksdb-block-cache-bytes to 401mb"), remedy);
        assertEquals(List.of(), health.notReadyReasons());
    }

    @Test
    void reportsMoreFilesThanCanStayOpen() {
        Health health =
                Health.of(new InfoValues().add("rows_estimated_files", 300).add("rows_max_open_files", 256));
        assertEquals("too_many_files", health.problems().get(0).code());
    }

    private static Health withFilters(long mebibytes) {
        return Health.of(new InfoValues()
                .add("rows_filter_and_index_bytes", mebibytes * MIB)
                .add("rows_block_cache_capacity_bytes", 110 * MIB)
                .add("rows_block_cache_max_bytes", 150 * MIB));
    }
}
