package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryBudget;
import io.cairn.engine.budget.OpenFiles;
import org.junit.jupiter.api.Test;

/** Tests how the open file limit restricts the threads of a store. */
class OpenFileLimitTest {
    private static RocksOptions withManyCpus(OpenFiles shares) {
        return RocksOptions.defaults(MemoryBudget.of(0), 32, shares.forStore());
    }

    @Test
    void aLowLimitAllowsNeitherDividedFlushesNorDirectCompactionReads() {
        OpenFiles shares = new OpenFiles(1024);
        assertEquals(1, withManyCpus(shares).flushThreads());
        assertFalse(withManyCpus(shares).canCompactDirectly(shares));
    }

    @Test
    void aHighLimitAllowsBoth() {
        OpenFiles shares = new OpenFiles(24_576);
        assertEquals(8, withManyCpus(shares).flushThreads());
        assertTrue(withManyCpus(shares).canCompactDirectly(shares));
    }

    @Test
    void aVeryHighLimitAllowsMoreSubcompactions() {
        OpenFiles shares = new OpenFiles(1 << 20);
        assertEquals(4, withManyCpus(shares).subcompactions());
        assertTrue(withManyCpus(shares).canCompactDirectly(shares));
        assertEquals(
                2,
                RocksOptions.defaults(MemoryBudget.of(0), 8, shares.forStore()).subcompactions());
    }
}
