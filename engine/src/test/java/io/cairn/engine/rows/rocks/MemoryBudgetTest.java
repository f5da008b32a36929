package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
    private static final long MIB = 1 << 20;

    private static long sum(MemoryBudget budget) {
        return 128 * MIB
                + budget.heapBytes()
                + budget.networkBytes()
                + budget.blockCacheBytes()
                + budget.writeBufferBytes()
                + budget.rowCacheBytes();
    }

    @Test
    void itsPartsAreTheWholeOnSmallAndLargeMachines() {
        for (long mebibytes : new long[] {512, 1024, 4096, 65_536}) {
            long bytes = mebibytes * MIB;
            long heap = (bytes - 128 * MIB) / 100 * 30;
            MemoryBudget budget = MemoryBudget.of(bytes, 2 * bytes, heap, (bytes - 128 * MIB) / 100 * 50);
            assertEquals(bytes, budget.bytes());
            assertTrue(sum(budget) <= bytes && sum(budget) > bytes - MIB, budget.toString());
        }
    }

    @Test
    void theRowCacheYieldsToTheWriteBufferOnlyInASmallBudget() {
        MemoryBudget small =
                MemoryBudget.of(928 * MIB, 8192 * MIB, 240 * MIB, 440 * MIB).withLargerWriteBuffer(30 * MIB);
        assertEquals(70, Math.round((double) small.writeBufferBytes() / MIB));
        assertEquals(210, Math.round((double) small.rowCacheBytes() / MIB));
        MemoryBudget limited = MemoryBudget.of(928 * MIB, 8192 * MIB, 240 * MIB, 440 * MIB);
        assertEquals(20 * MIB, limited.withLargerWriteBuffer(20 * MIB).memtableBytes());
        assertEquals(limited, limited.withLargerWriteBuffer(10 * MIB));
        MemoryBudget large =
                MemoryBudget.of(4128 * MIB, 8192 * MIB, 1200 * MIB, 2160 * MIB).withLargerWriteBuffer(135 * MIB);
        assertEquals(160 * MIB, large.writeBufferBytes());
        assertEquals(1200, Math.round((double) large.rowCacheBytes() / MIB));
    }

    /** An operator who gives the heap 512 MB does not mean caches of many gigabytes. */
    @Test
    void aSmallHeapOnALargeMachineHasSmallCaches() {
        MemoryBudget budget = MemoryBudget.of(0, 24_576 * MIB, 512 * MIB, 6144 * MIB);
        assertTrue(sum(budget) < 2048 * MIB, budget.toString());
        assertTrue(budget.blockCacheBytes() + budget.writeBufferBytes() >= 300 * MIB, budget.toString());
    }

    @Test
    void leavesAQuarterOfTheMachineToOthers() {
        MemoryBudget budget = MemoryBudget.of(0, 8192 * MIB, 2048 * MIB, 2048 * MIB);
        assertEquals(6144 * MIB, budget.bytes());
        assertTrue(sum(budget) <= budget.bytes(), budget.toString());
    }

    @Test
    void refusesWhatCannotFit() {
        IllegalArgumentException tooMuch = assertThrows(
                IllegalArgumentException.class, () -> MemoryBudget.of(2048 * MIB, 1024 * MIB, 256 * MIB, 256 * MIB));
        assertTrue(String.valueOf(tooMuch.getMessage()).contains("has 1024 MB"), tooMuch.getMessage());
        IllegalArgumentException tooLittle = assertThrows(
                IllegalArgumentException.class, () -> MemoryBudget.of(512 * MIB, 8192 * MIB, 2048 * MIB, 2048 * MIB));
        assertTrue(
                String.valueOf(tooLittle.getMessage()).contains("a heap of 2048 MB it must be 2224 MB"),
                tooLittle.getMessage());
        assertEquals(
                2224 * MIB,
                MemoryBudget.of(2224 * MIB, 8192 * MIB, 2048 * MIB, 2048 * MIB).bytes());
    }
}
