package io.cairn.engine.rows.rocks;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;

/**
 * How the memory that this process may take is divided.
 *
 * <pre>
 *   the JVM itself       128 MiB
 *   of the rest          heap 30 %, row cache 30 %, network and what is loaded 20 %, RocksDB's blocks and the write buffer 20 %
 * </pre>
 *
 * <p>The heap is chosen when the process starts: {@code bin/cairn-server} divides in the same way. Where it was chosen otherwise, the
 * caches get what the budget leaves; without a budget, what belongs to such a heap.
 *
 * <p><i>Immutable.</i>
 *
 * @param bytes all of it
 * @param heapBytes of the heap
 * @param networkBytes buffers outside the heap
 * @param blockCacheBytes RocksDB's blocks, indexes and filters
 * @param writeBufferBytes its windows, outside the heap
 * @param rowCacheBytes hot rows, outside the heap
 */
public record MemoryBudget(
        long bytes,
        long heapBytes,
        long networkBytes,
        long blockCacheBytes,
        long writeBufferBytes,
        long rowCacheBytes) {
    private static final long MIB = 1 << 20;
    private static final long PROCESS_BYTES = 128 * MIB;
    private static final long BLOCK_CACHE_LEAST = 32 * MIB;
    private static final long ROW_CACHE_LEAST = 8 * MIB;
    private static final long ROW_CACHE_MOST = 8192 * MIB;
    private static final long WRITE_BUFFER_MOST = 160 * MIB;
    private static final int HEAP_PERCENT = 30;
    private static final int DIRECT_PERCENT = 50;

    /**
     * The budget of this process.
     *
     * @param configured all of it, or 0 for three quarters of what the machine or its container has
     * @throws IllegalArgumentException if it is more than there is, or leaves nothing beside the heap
     */
    public static MemoryBudget of(long configured) {
        return of(configured, machineBytes(), Runtime.getRuntime().maxMemory(), directBytesMost());
    }

    /** Memory of the machine, or of the container if that has less. */
    static long machineBytes() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof com.sun.management.OperatingSystemMXBean system
                ? system.getTotalMemorySize()
                : Long.MAX_VALUE;
    }

    static MemoryBudget of(long configured, long machineBytes, long heapBytes, long directBytesMost) {
        if (configured > machineBytes) {
            throw new IllegalArgumentException(
                    "memory-budget is " + (configured >> 20) + " MB, but the machine or its container has "
                            + (machineBytes >> 20) + " MB: lower it, or give the container more");
        }
        long ofHeap = PROCESS_BYTES + heapBytes / HEAP_PERCENT * 100;
        long bytes = configured == 0 ? Math.min(machineBytes / 4 * 3, ofHeap) : configured;
        long besideHeap = bytes - PROCESS_BYTES - heapBytes;
        long least = PROCESS_BYTES + heapBytes + BLOCK_CACHE_LEAST + 2 * ROW_CACHE_LEAST;
        if (configured != 0 && configured < least) {
            throw new IllegalArgumentException(
                    "memory-budget is " + (configured >> 20) + " MB; with a heap of "
                            + (heapBytes >> 20) + " MB it must be " + ((least + MIB - 1) >> 20)
                            + " MB at least: raise it, or start with bin/cairn-server and without -Xmx, which fits the heap to it");
        }
        long buffers = Math.min(directBytesMost, besideHeap / (100 - HEAP_PERCENT) * DIRECT_PERCENT);
        long direct = Math.max(2 * ROW_CACHE_LEAST, buffers);
        long rows = Math.min(ROW_CACHE_MOST, rowCacheShare(direct));
        long rest = Math.max(BLOCK_CACHE_LEAST, besideHeap - direct);
        long windows = Math.min(WRITE_BUFFER_MOST, rest / 4);
        return new MemoryBudget(bytes, heapBytes, direct - rows, rest - windows, windows, rows);
    }

    /** Size of a window: there are two, and each may be a quarter fuller than it should. */
    long windowBytes() {
        return writeBufferBytes * 2 / 5;
    }

    /** The largest window that leaves others enough of what this JVM may take, in the heap and outside. */
    static long windowBytesMost() {
        return Math.min(
                1024 * MIB,
                Math.min(directBytesMost() / 16, Runtime.getRuntime().maxMemory() / 8));
    }

    /** What row caches may have of the memory outside of the heap: what is loaded, and a store that takes another's place, need some. */
    static long rowCacheShare(long directBytes) {
        return directBytes / 5 * 3;
    }

    /** What this JVM may take outside of the heap for buffers. */
    static long directBytesMost() {
        HotSpotDiagnosticMXBean flags = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        long bytes = flags == null
                ? 0
                : Long.parseLong(flags.getVMOption("MaxDirectMemorySize").getValue());
        return bytes == 0 ? Runtime.getRuntime().maxMemory() : bytes;
    }
}
