package io.cairn.engine.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.rocks.RocksOptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryBudgetTest {
    private static final long MIB = 1 << 20;

    private static long sum(MemoryBudget budget) {
        return 128 * MIB + budget.heapBytes() + budget.writeBufferBytes() + budget.poolBytes();
    }

    private static MachineMemory machine(long mebibytes) {
        return new MachineMemory(mebibytes * MIB, mebibytes * MIB);
    }

    private static MemoryBudget onTwoCpus(long configured, MachineMemory machine, long heapBytes) {
        return MemoryBudget.of(configured, machine, heapBytes, 2);
    }

    @ParameterizedTest
    @CsvSource({"16384, 2, 2, 64", "16384, 16, 16, 128", "16384, 96, 96, 128", "1024, 96, 8, 31", "256, 96, 4, 4"})
    void threadsAndMemtablesFollowTheCpusAsFarAsTheMemoryAllows(
            long mebibytes, int available, int used, int memtableMebibytes) {
        long bytes = mebibytes * MIB;
        MemoryBudget budget = MemoryBudget.of(bytes, machine(65_536), MemoryBudget.heapLimit(bytes), available);
        assertEquals(Math.max(3, used), RocksOptions.defaults(budget).backgroundJobs());
        assertEquals(memtableMebibytes, budget.memtableBytes() / MIB);
        assertEquals(bytes, sum(budget));
        assertEquals(budget, budget.withMemtablesForDisk(200_000 * MIB));
        assertTrue(budget.withMemtablesForDisk(20_000 * MIB).memtableBytes() <= 64 * MIB);
    }

    @Test
    void partsAddUpToTheBudgetOnSmallAndLargeMachines() {
        for (long mebibytes : new long[] {512, 1024, 4096, 65_536}) {
            long bytes = mebibytes * MIB;
            long heap = (bytes - 128 * MIB) / 100 * 30;
            MemoryBudget budget = onTwoCpus(bytes, machine(2 * mebibytes), heap);
            assertEquals(bytes, budget.bytes());
            assertTrue(sum(budget) <= bytes && sum(budget) > bytes - MIB, budget.toString());
        }
    }

    @Test
    void thePoolOfAContainerGetsHalfOfWhatAMachineLeavesToThePageCache() {
        long heap = MemoryBudget.heapLimit(768 * MIB);
        MemoryBudget container = onTwoCpus(0, new MachineMemory(8192 * MIB, 1024 * MIB), heap);
        assertEquals(896, Math.round((double) container.bytes() / MIB));
        assertEquals(516, Math.round((double) container.poolBytes() / MIB));

        // The parallel collector reports its heap without one survivor space.
        MemoryBudget reported = onTwoCpus(0, new MachineMemory(8192 * MIB, 1024 * MIB), heap / 9 * 8);
        assertTrue(reported.poolBytes() >= container.poolBytes(), reported.toString());
        MachineMemory small = new MachineMemory(8192 * MIB, 512 * MIB);
        assertEquals(
                416 * MIB,
                onTwoCpus(0, small, MemoryBudget.heapLimit(384 * MIB)).bytes());
    }

    @Test
    void theLimitOnDirectMemoryLetsTheRowCacheFillThePoolBesideTheBlockCache() {
        for (long mebibytes : new long[] {256, 1024, 1 << 20}) {
            long launched = MemoryBudget.defaultBytes(mebibytes * MIB);
            MemoryBudget budget =
                    onTwoCpus(0, new MachineMemory(Long.MAX_VALUE, mebibytes * MIB), MemoryBudget.heapLimit(launched));
            long rows = MemoryBudget.maxRowCacheBytes(MemoryBudget.directLimit(launched));
            assertTrue(rows >= budget.poolBytes() - budget.blockCacheBytes(), budget.toString());
        }
    }

    /** An operator who gives the heap 512 MB does not mean caches of many gigabytes. */
    @Test
    void aSmallHeapOnALargeMachineHasSmallCaches() {
        MemoryBudget budget = onTwoCpus(0, machine(24_576), 512 * MIB);
        assertTrue(sum(budget) < 2048 * MIB, budget.toString());
        assertTrue(budget.blockCacheBytes() + budget.writeBufferBytes() >= 300 * MIB, budget.toString());
    }

    @Test
    void leavesAQuarterOfTheMachineToOtherProcesses() {
        MemoryBudget budget = onTwoCpus(0, machine(8192), 2048 * MIB);
        assertEquals(6144 * MIB, budget.bytes());
        assertTrue(sum(budget) <= budget.bytes(), budget.toString());
    }

    @Test
    void refusesABudgetThatCannotFit() {
        IllegalArgumentException tooMuch =
                assertThrows(IllegalArgumentException.class, () -> onTwoCpus(2048 * MIB, machine(1024), 256 * MIB));
        assertTrue(String.valueOf(tooMuch.getMessage()).contains("has 1024 MB"), tooMuch.getMessage());
        IllegalArgumentException tooLittle =
                assertThrows(IllegalArgumentException.class, () -> onTwoCpus(512 * MIB, machine(8192), 2048 * MIB));
        assertTrue(
                String.valueOf(tooLittle.getMessage()).contains("a heap of 2048 MB it must be 2224 MB"),
                tooLittle.getMessage());
        assertEquals(
                2224 * MIB, onTwoCpus(2224 * MIB, machine(8192), 2048 * MIB).bytes());
    }
}
