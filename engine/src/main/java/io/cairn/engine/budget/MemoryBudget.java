package io.cairn.engine.budget;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.cairn.platform.heap.HeapLimit;
import java.lang.management.ManagementFactory;

/**
 * Divides the memory budget of this process.
 *
 * <pre>
 *   the JVM itself   128 MiB
 *   of the rest      heap 30%
 *   of the rest      write buffer an eighth, up to 20 MiB per CPU (160 to 320); the remainder is the {@link MemoryPool}
 * </pre>
 *
 * <p>The heap size is fixed at process start, where the launcher takes it from {@link #heapLimit}. If it was sized
 * differently, the pool gets what remains of the budget. Without a configured budget, it is sized in proportion to the
 * heap.
 *
 * <p>The default numbers of threads follow the CPUs, but beyond four they count only one CPU per 128 MB of the budget.
 * So does the number of malloc arenas, unless {@code GLIBC_TUNABLES} is set.
 *
 * <p>The pool divides its memory itself, but the block cache has a limit. That cache protects filters and indexes from
 * blocks that are read once.
 *
 * <p><i>Immutable.</i>
 *
 * @param bytes the total budget
 * @param heapBytes the Java heap
 * @param writeBufferBytes the off-heap memtables
 * @param poolBytes the block cache, the row cache, network buffers and bulk loads
 * @param cpus the {@linkplain #usableCpus CPUs} for which the numbers of threads are chosen
 */
public record MemoryBudget(long bytes, long heapBytes, long writeBufferBytes, long poolBytes, int cpus) {
    /** The least memory that a machine or container must have. */
    public static final long MIN_BYTES = 256 << 20;

    private static final long MIB = 1 << 20;
    private static final long PROCESS_BYTES = 128 * MIB;
    private static final long MIN_BESIDE_HEAP_BYTES = 48 * MIB;
    private static final long EMBEDDED_BYTES = 64 * MIB;
    private static final long MIN_POOL_BYTES = 16 * MIB;
    private static final long WRITE_BUFFER_BYTES_PER_CPU = 20 * MIB;
    private static final int HEAP_PERCENT = 30;

    /** The write buffer is sized for this range of CPUs. The default reserve of disk space must hold two memtables. */
    private static final int MIN_WRITING_CPUS = 8;

    private static final int MAX_WRITING_CPUS = 16;

    /** Level 0 can hold about a hundred memtables, which should be a small part of the disk. */
    private static final int MEMTABLES_PER_DISK = 1000;

    /** The threads for this many CPUs fit into any budget. */
    private static final int ALWAYS_USABLE_CPUS = 4;

    private static final long BYTES_PER_CPU = 128 * MIB;

    /** What a container keeps at least for the page cache, and for bursts before the row cache has yielded. */
    private static final long MIN_SPARE_BYTES = 96 * MIB;

    /** Up to this size, the block cache takes half of the pool. It holds the filters and indexes of 60 million keys. */
    private static final long SMALL_BLOCK_CACHE_BYTES = 112 * MIB;

    /**
     * Computes the budget of this process.
     *
     * @param configured the total budget, or 0 for the default
     * @throws IllegalArgumentException if the budget exceeds the available memory or leaves too little beside the heap
     */
    public static MemoryBudget of(long configured) {
        MemoryBudget budget = of(
                configured,
                MachineMemory.read(),
                HeapLimit.heapBytes(),
                Runtime.getRuntime().availableProcessors());
        return budget.withPoolOfAtMost(budget.poolBytes - HeapLimit.HEADROOM_BYTES);
    }

    /**
     * Computes the budget of a server inside another program. The heap belongs to that program, so the budget covers
     * only the memory outside it.
     *
     * @param configured the budget, or 0 for the default
     * @throws IllegalArgumentException if the budget exceeds the available memory or is too small
     */
    public static MemoryBudget embedded(long configured) {
        long bytes = configured == 0 ? EMBEDDED_BYTES : configured;
        requireAvailable(bytes, MachineMemory.read());
        if (bytes < MIN_BESIDE_HEAP_BYTES) {
            throw new IllegalArgumentException("memory-budget is " + (bytes >> 20)
                    + " MB, but an embedded server needs at least " + (MIN_BESIDE_HEAP_BYTES >> 20) + " MB");
        }
        return divide(bytes, HeapLimit.heapBytes(), bytes, Runtime.getRuntime().availableProcessors());
    }

    /** The default budget for an amount of available memory. In a container, the pool gets part of the rest too. */
    public static long defaultBytes(long availableBytes) {
        return availableBytes / 4 * 3;
    }

    /**
     * The number of CPUs whose threads a budget can afford. A small container without a CPU limit sees all CPUs of its
     * host, and each event loop, compaction and JIT compiler thread has buffers of its own.
     */
    public static int usableCpus(long budgetBytes, int availableCpus) {
        return (int) Math.min(availableCpus, Math.max(ALWAYS_USABLE_CPUS, budgetBytes / BYTES_PER_CPU));
    }

    /**
     * What a JVM with this budget gets beyond its {@link #heapLimit}, at the expense of the pool. Idle connections, open
     * indexes and work that must proceed take about 10 MB without a reservation, which a small heap cannot spare when
     * all its consumers are active. A larger heap limit would not help, because their limits grow with it.
     */
    public static long heapHeadroom(long budgetBytes) {
        return heapLimit(budgetBytes) < 64 * MIB ? 12 * MIB : 0;
    }

    /** The heap that a JVM with this budget is started with, apart from its headroom. */
    public static long heapLimit(long budgetBytes) {
        return (Math.max(MIN_BYTES, budgetBytes) - PROCESS_BYTES) / 100 * HEAP_PERCENT;
    }

    /** The limit on direct memory that a JVM with this budget is started with. The largest row cache follows from it. */
    public static long directLimit(long budgetBytes) {
        return Math.max(MIN_BYTES, budgetBytes) / 4 * 5;
    }

    private static void requireAvailable(long configured, MachineMemory machine) {
        if (configured > machine.limitBytes()) {
            throw new IllegalArgumentException(
                    "memory-budget is " + (configured >> 20) + " MB, but the machine or its container has "
                            + (machine.limitBytes() >> 20) + " MB: lower it, or give the container more");
        }
    }

    public static MemoryBudget of(long configured, MachineMemory machine, long heapBytes, int cpus) {
        requireAvailable(configured, machine);
        long minBytes = PROCESS_BYTES + heapBytes + MIN_BESIDE_HEAP_BYTES;
        if (configured != 0 && configured < minBytes) {
            throw new IllegalArgumentException("memory-budget is " + (configured >> 20) + " MB; with a heap of "
                    + (heapBytes >> 20) + " MB it must be " + ((minBytes + MIB - 1) >> 20)
                    + " MB at least: raise it, or start with bin/cairn-server and without -Xmx,"
                    + " which fits the heap to it");
        }
        long bytes = configured == 0 ? defaultBytes(machine, heapBytes) : configured;
        return divide(bytes, heapBytes, Math.max(MIN_BESIDE_HEAP_BYTES, bytes - PROCESS_BYTES - heapBytes), cpus);
    }

    private static MemoryBudget divide(long bytes, long heapBytes, long besideHeap, int availableCpus) {
        int cpus = usableCpus(bytes, availableCpus);
        long forCpus = WRITE_BUFFER_BYTES_PER_CPU * Math.max(MIN_WRITING_CPUS, Math.min(MAX_WRITING_CPUS, cpus));
        long memtables = Math.min(Math.min(forCpus, besideHeap / 8), heapBytes / 16 * 5);
        return new MemoryBudget(bytes, heapBytes, memtables, besideHeap - memtables, cpus);
    }

    /** A container has no other processes to leave memory to, and direct reads make no use of the page cache. */
    private static long defaultBytes(MachineMemory machine, long heapBytes) {
        long bytes = Math.min(defaultBytes(machine.limitBytes()), PROCESS_BYTES + heapBytes / HEAP_PERCENT * 100);
        long unused = machine.limitBytes() - Math.max(MIN_SPARE_BYTES, machine.limitBytes() / 8) - bytes;
        return machine.limitBytes() < machine.totalBytes() ? bytes + Math.max(0, Math.min(bytes / 4, unused)) : bytes;
    }

    /** Returns the budget with memtables of a configured size. The pool gets or loses the difference. */
    public MemoryBudget withMemtableBytes(long memtableBytes) {
        long memtables = Math.min(memtableBytes, maxMemtableBytes()) / 2 * 5;
        return new MemoryBudget(
                bytes, heapBytes, memtables, Math.max(MIN_POOL_BYTES, poolBytes + writeBufferBytes - memtables), cpus);
    }

    /** Returns the budget with memtables that exceed those for few CPUs only as far as this disk space allows. */
    public MemoryBudget withMemtablesForDisk(long diskBytes) {
        long maxBytes = Math.max(MIN_WRITING_CPUS * WRITE_BUFFER_BYTES_PER_CPU * 2 / 5, diskBytes / MEMTABLES_PER_DISK);
        return memtableBytes() <= maxBytes ? this : withMemtableBytes(maxBytes);
    }

    /** Returns the budget with a pool that is no larger than the given size, unless that is too small to work. */
    public MemoryBudget withPoolOfAtMost(long maxBytes) {
        return new MemoryBudget(
                bytes, heapBytes, writeBufferBytes, Math.max(MIN_POOL_BYTES, Math.min(poolBytes, maxBytes)), cpus);
    }

    /** The size of the block cache. It leaves room for growing filters, because only the point reader can enlarge it. */
    public long blockCacheBytes() {
        return Math.max(poolBytes / 4, Math.min(poolBytes / 2, SMALL_BLOCK_CACHE_BYTES));
    }

    /** The size of the block cache for a store whose filters and indexes need all they can get. */
    public long maxBlockCacheBytes() {
        return poolBytes / 3 * 2;
    }

    /** The largest in-memory dataset that leaves this JVM enough heap for requests, replies and garbage. */
    public static long maxDatasetBytes() {
        return Math.max(MIB, HeapLimit.DATASET.bytes() - 8 * MIB);
    }

    /** The size of one memtable. There are two, and each may exceed this size by a quarter. */
    public long memtableBytes() {
        return writeBufferBytes * 2 / 5;
    }

    /** The largest memtable size that leaves enough heap and direct memory for other uses. */
    public static long maxMemtableBytes() {
        return Math.min(maxDirectBytes() / 16, HeapLimit.MEMTABLE.bytes());
    }

    /**
     * The largest row cache under a limit on direct memory. The JVM does not apply that limit to {@link NativeMemory}, so this
     * method does. The rest is needed for loading and for a store that replaces the current one.
     */
    public static long maxRowCacheBytes(long directBytes) {
        return directBytes / 5 * 3;
    }

    /** This JVM's limit on direct buffer memory. */
    public static long maxDirectBytes() {
        HotSpotDiagnosticMXBean flags = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        long bytes = flags == null
                ? 0
                : Long.parseLong(flags.getVMOption("MaxDirectMemorySize").getValue());
        return bytes == 0 ? HeapLimit.heapBytes() : bytes;
    }
}
