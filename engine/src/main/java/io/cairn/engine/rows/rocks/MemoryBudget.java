package io.cairn.engine.rows.rocks;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;

/**
 * Divides the memory budget of this process.
 *
 * <pre>
 *   the JVM itself   128 MiB
 *   of the rest      heap 30%, row cache 30%, network and loading 20%, block cache and write buffer 20%
 * </pre>
 *
 * <p>The write buffer is a quarter of the last share, up to 160 MiB. See also {@link #withLargerWriteBuffer}.
 *
 * <p>The heap size is fixed at process start, where the launcher takes it from {@link #heapLimit}. If it was sized
 * differently, the caches get what remains of the budget. Without a configured budget, they are sized in proportion to
 * the heap.
 *
 * <p><i>Immutable.</i>
 *
 * @param bytes the total budget
 * @param heapBytes the Java heap
 * @param networkBytes off-heap network buffers
 * @param blockCacheBytes RocksDB's data blocks, indexes and filters
 * @param writeBufferBytes the off-heap memtables
 * @param rowCacheBytes the off-heap row cache
 */
public record MemoryBudget(
        long bytes,
        long heapBytes,
        long networkBytes,
        long blockCacheBytes,
        long writeBufferBytes,
        long rowCacheBytes) {
    /** The least memory that a machine or container must have. */
    public static final long MIN_BYTES = 256 << 20;

    private static final long MIB = 1 << 20;
    private static final long PROCESS_BYTES = 128 * MIB;
    private static final long MIN_BLOCK_CACHE_BYTES = 32 * MIB;
    private static final long MIN_ROW_CACHE_BYTES = 8 * MIB;
    private static final long MAX_ROW_CACHE_BYTES = 8192 * MIB;
    private static final long MAX_WRITE_BUFFER_BYTES = 160 * MIB;
    private static final int HEAP_PERCENT = 30;
    private static final int DIRECT_PERCENT = 50;

    /**
     * Computes the budget of this process.
     *
     * @param configured the total budget, or 0 for three quarters of the memory of the machine or container
     * @throws IllegalArgumentException if the budget exceeds the available memory or leaves too little beside the heap
     */
    public static MemoryBudget of(long configured) {
        return of(
                configured,
                MachineMemory.read().limitBytes(),
                Runtime.getRuntime().maxMemory(),
                maxDirectBytes());
    }

    /** The default budget for an amount of available memory. The rest is left to the page cache. */
    public static long defaultBytes(long availableBytes) {
        return availableBytes / 4 * 3;
    }

    /** The heap that a JVM with this budget is started with. */
    public static long heapLimit(long budgetBytes) {
        return divisibleBytes(budgetBytes) / 100 * HEAP_PERCENT;
    }

    /** The limit on direct memory that a JVM with this budget is started with. It includes the write buffer. */
    public static long directLimit(long budgetBytes) {
        long bytes = divisibleBytes(budgetBytes);
        return bytes / 100 * DIRECT_PERCENT + Math.min(MAX_WRITE_BUFFER_BYTES, bytes / 20);
    }

    private static long divisibleBytes(long budgetBytes) {
        return Math.max(MIN_BYTES, budgetBytes) - PROCESS_BYTES;
    }

    static MemoryBudget of(long configured, long machineBytes, long heapBytes, long maxDirectBytes) {
        if (configured > machineBytes) {
            throw new IllegalArgumentException(
                    "memory-budget is " + (configured >> 20) + " MB, but the machine or its container has "
                            + (machineBytes >> 20) + " MB: lower it, or give the container more");
        }
        long ofHeap = PROCESS_BYTES + heapBytes / HEAP_PERCENT * 100;
        long bytes = configured == 0 ? Math.min(defaultBytes(machineBytes), ofHeap) : configured;
        long besideHeap = bytes - PROCESS_BYTES - heapBytes;
        long minBytes = PROCESS_BYTES + heapBytes + MIN_BLOCK_CACHE_BYTES + 2 * MIN_ROW_CACHE_BYTES;
        if (configured != 0 && configured < minBytes) {
            throw new IllegalArgumentException("memory-budget is " + (configured >> 20) + " MB; with a heap of "
                    + (heapBytes >> 20) + " MB it must be " + ((minBytes + MIB - 1) >> 20)
                    + " MB at least: raise it, or start with bin/cairn-server and without -Xmx,"
                    + " which fits the heap to it");
        }
        long buffers = Math.min(maxDirectBytes, besideHeap / (100 - HEAP_PERCENT) * DIRECT_PERCENT);
        long direct = Math.max(2 * MIN_ROW_CACHE_BYTES, buffers);
        long rows = Math.min(MAX_ROW_CACHE_BYTES, rowCacheShare(direct));
        long rest = Math.max(MIN_BLOCK_CACHE_BYTES, besideHeap - direct);
        long memtables = Math.min(MAX_WRITE_BUFFER_BYTES, rest / 4);
        return new MemoryBudget(bytes, heapBytes, direct - rows, rest - memtables, memtables, rows);
    }

    /**
     * Moves up to an eighth of the row cache to a write buffer that is below its maximum, because small memtables cause
     * many flushes and compactions. It must not be used if either size is configured.
     */
    public MemoryBudget withLargerWriteBuffer() {
        return withLargerWriteBuffer(maxMemtableBytes());
    }

    MemoryBudget withLargerWriteBuffer(long maxMemtableBytes) {
        long usable = Math.min(MAX_WRITE_BUFFER_BYTES, maxMemtableBytes / 2 * 5);
        long moved = Math.max(0, Math.min(usable - writeBufferBytes, rowCacheBytes / 8));
        return new MemoryBudget(
                bytes, heapBytes, networkBytes, blockCacheBytes, writeBufferBytes + moved, rowCacheBytes - moved);
    }

    /** The largest in-memory dataset that leaves this JVM enough heap for requests, replies and garbage. */
    public static long maxDatasetBytes() {
        return Math.max(MIB, Runtime.getRuntime().maxMemory() / 4 * 3 - 8 * MIB);
    }

    /** The size of one memtable. There are two, and each may exceed this size by a quarter. */
    long memtableBytes() {
        return writeBufferBytes * 2 / 5;
    }

    /** The largest memtable size that leaves enough heap and direct memory for other uses. */
    static long maxMemtableBytes() {
        return Math.min(
                1024 * MIB, Math.min(maxDirectBytes() / 16, Runtime.getRuntime().maxMemory() / 8));
    }

    /**
     * The row caches' share of direct memory. The rest is needed for loading and for a store that replaces the current
     * one.
     */
    static long rowCacheShare(long directBytes) {
        return directBytes / 5 * 3;
    }

    /** This JVM's limit on direct buffer memory. */
    static long maxDirectBytes() {
        HotSpotDiagnosticMXBean flags = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        long bytes = flags == null
                ? 0
                : Long.parseLong(flags.getVMOption("MaxDirectMemorySize").getValue());
        return bytes == 0 ? Runtime.getRuntime().maxMemory() : bytes;
    }
}
