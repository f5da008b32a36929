package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MachineMemory;
import io.cairn.engine.budget.MemoryBudget;
import org.junit.jupiter.api.Test;

class RocksOptionsTest {
    @Test
    void hasDefaultsForThisMachine() {
        assertTrue(RocksOptions.defaults().blockCacheBytes() > 0);
    }

    /** With direct reads what is read ahead is memory of the process, for each of the files that a load leaves to be merged. */
    @Test
    void compactionReadaheadNeedsLessMemoryThanTheBlockCache() {
        for (long mebibytes : new long[] {256, 1024, 16_384}) {
            long bytes = mebibytes << 20;
            MemoryBudget budget = MemoryBudget.of(0, new MachineMemory(bytes, bytes), bytes / 10, 2);
            RocksOptions options = RocksOptions.defaults(budget, 2, -1);
            try (RocksTuning tuning = new RocksTuning(options, RocksTuning.Purpose.LIVE)) {
                long ahead = tuning.databaseOptions().compactionReadaheadSize()
                        * tuning.databaseOptions().maxSubcompactions();
                long files = 80; // more are not left: writers would wait
                assertTrue(files * ahead < options.blockCacheBytes() / 2, mebibytes + " MB: " + ahead);
            }
        }
    }
}
