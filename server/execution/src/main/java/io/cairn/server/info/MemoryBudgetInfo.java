package io.cairn.server.info;

import io.cairn.engine.budget.MemoryBudget;
import io.cairn.platform.heap.HeapLimit;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.netty.buffer.PooledByteBufAllocator;
import java.lang.management.ManagementFactory;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Reports the target and the usage of each part of the memory budget to INFO.
 *
 * <p><i>Thread-safe.</i>
 */
public final class MemoryBudgetInfo {
    private static final String[] ROW_CACHES = {"row_cache", "element_cache", "index_cache", "collection_cache"};

    private final MemoryBudget budget;
    private final Supplier<Map<String, Long>> rows;
    private final LongSupplier otherBytes;

    /**
     * Creates the report from a budget and the row store's statistics. Cache sizes that are configured explicitly take
     * precedence.
     *
     * @param otherBytes what the access statistics and the search indexes take of the memory pool
     */
    public MemoryBudgetInfo(MemoryBudget budget, Supplier<Map<String, Long>> rows, LongSupplier otherBytes) {
        this.otherBytes = otherBytes;
        this.budget = budget;
        this.rows = rows;
    }

    void add(InfoSection.Fields fields) {
        Map<String, Long> metrics = fields.storeStats(rows);
        long rowCache = 0;

        for (String cache : ROW_CACHES) {
            rowCache += metrics.getOrDefault(cache + "_bytes", 0L);
        }
        fields.add("memory_budget", budget.bytes());
        share(
                fields,
                "heap",
                budget.heapBytes() + HeapLimit.HEADROOM_BYTES,
                ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
        long blockCache = metrics.getOrDefault("block_cache_bytes", 0L);
        long network = networkBytes();
        long other = otherBytes.getAsLong();
        long keyFilter = metrics.getOrDefault("key_filter_bytes", 0L);
        long headTable = metrics.getOrDefault("head_table_bytes", 0L);
        long filterTarget = metrics.getOrDefault("key_filter_share_bytes", 0L);
        long tableTarget = metrics.getOrDefault("head_table_share_bytes", 0L);
        long blockTarget =
                metrics.getOrDefault("block_cache_share_bytes", metrics.getOrDefault("block_cache_capacity_bytes", 0L));
        long rowCapacity = metrics.getOrDefault("row_cache_capacity_bytes", 0L);
        // The targets add up to the budget, so that of the row cache omits what it borrows from the block cache.
        long rest = Math.max(0, budget.poolBytes() - blockTarget - filterTarget - tableTarget - network - other);
        long rowTarget = rowCapacity > budget.poolBytes() ? rowCapacity : Math.min(rowCapacity, rest);
        fields.add("memory_pool_bytes", budget.poolBytes())
                .add("memory_pool_used", blockCache + rowCache + keyFilter + headTable + network + other);
        share(fields, "block_cache", blockTarget, blockCache);
        share(fields, "row_cache", rowTarget, rowCache);
        share(fields, "key_filter", filterTarget, keyFilter);
        share(fields, "head_table", tableTarget, headTable);
        share(fields, "write_buffer", budget.writeBufferBytes(), metrics.getOrDefault("memtable_bytes", 0L));
        share(fields, "network", network + Math.max(0, rest - rowTarget), network);
    }

    /**
     * The off-heap memory of the network buffers. Clients use the pooled allocator, and all other channels Netty's
     * default one.
     */
    public static long networkBytes() {
        long bytes = PooledByteBufAllocator.DEFAULT.metric().usedDirectMemory();
        if (!ByteBufAllocator.DEFAULT.equals(PooledByteBufAllocator.DEFAULT)
                && ByteBufAllocator.DEFAULT instanceof ByteBufAllocatorMetricProvider other) {
            bytes += other.metric().usedDirectMemory();
        }
        return bytes;
    }

    private static void share(InfoSection.Fields fields, String name, long target, long used) {
        fields.add("memory_" + name + "_target", target).add("memory_" + name + "_used", used);
    }
}
