package io.cairn.server.info;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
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

    /** Replication links, the cluster bus and the monitoring port use Netty's default allocator. */
    @Test
    void theBuffersOfTheDefaultAllocatorCountAsNetworkMemory() {
        long before = MemoryBudgetInfo.networkBytes();
        ByteBuf buffer = ByteBufAllocator.DEFAULT.directBuffer(16 << 20);
        try {
            long added = MemoryBudgetInfo.networkBytes() - before;
            assertTrue(added > buffer.capacity() / 2 && added < 2L * buffer.capacity(), added + " bytes");
        } finally {
            buffer.release();
        }
    }
}
