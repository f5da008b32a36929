package io.cairn.server.info;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.rocks.MemoryBudget;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MemoryBudgetInfoTest {
    @Test
    void theFreePartOfTheCommittedHeapDoesNotCountAsUsed() {
        MemoryBudgetInfo info = new MemoryBudgetInfo(MemoryBudget.of(0), Map::of, () -> 0);
        long used = new InfoSection("Memory", true, info::add)
                .collect(null, new HashMap<>(), false)
                .number("memory_heap_used");
        long committed =
                ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getCommitted();
        assertTrue(0 < used && used < committed, used + " of " + committed);
    }
}
