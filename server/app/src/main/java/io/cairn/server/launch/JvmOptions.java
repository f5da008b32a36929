package io.cairn.server.launch;

import io.cairn.engine.budget.MachineMemory;
import io.cairn.engine.budget.MemoryBudget;
import io.cairn.platform.heap.HeapLimit;
import java.io.File;
import java.util.ArrayList;
import java.util.List;

/**
 * The options that Cairn starts a JVM with.
 *
 * <p><i>Immutable.</i>
 *
 * @param custom the user's options, which suppress defaults that they conflict with
 * @param hugePages the directory in which Linux describes its transparent huge pages
 */
record JvmOptions(CustomOptions custom, File hugePages) {
    /**
     * Native memory (write buffer, blocks, row cache) is
     * not returned to the system after each flush. The row cache and Netty allocate 4 MiB at a time, which is mapped
     * separately and does return to the system.
     */
    private static final String MALLOC_TUNABLES = "glibc.malloc.top_pad=2097152:glibc.malloc.mmap_threshold=4194304"
            + ":glibc.malloc.trim_threshold=268435456";

    /**
     * The JVM and malloc round their sizes up to whole huge pages. That would break the memory budget with the 512 MiB of
     * an ARM64 kernel whose pages have 64 KiB.
     */
    private static final String USABLE_HUGE_PAGE_BYTES = Integer.toString(2 << 20);

    /** A heap of about 32 GB or more has no compressed references. */
    private static final long MAX_COMPRESSED_HEAP_BYTES = 31L << 30;

    /** Each further arena of malloc can keep 64 MiB of free memory that the others cannot use. */
    private static final long BYTES_PER_ARENA = 1L << 30;

    private static final long MIN_YOUNG_MB = 32;
    private static final long MAX_YOUNG_MB = 512;
    private static final long YOUNG_MB_PER_CPU = 16;
    private static final long TINY_HEAP_MB = 48;
    private static final long MIN_FIXED_HEAP_MB = 768;
    private static final long BESIDE_CUSTOM_HEAP_MB = 192;
    private static final long SMALL_HEAP_BYTES = 256 << 20;

    JvmOptions(CustomOptions custom) {
        this(custom, new File("/sys/kernel/mm/transparent_hugepage"));
    }

    private boolean hasUsableHugePages() {
        String modes = MachineMemory.text(new File(hugePages, "enabled"));
        return (modes.contains("[madvise]") || modes.contains("[always]"))
                && MachineMemory.text(new File(hugePages, "hpage_pmd_size"))
                        .strip()
                        .equals(USABLE_HUGE_PAGE_BYTES);
    }

    /**
     * The value of {@code GLIBC_TUNABLES}. Each arena has one lock, so there is one for every two CPUs. More would not
     * help, and any but the first makes a system call each time that it grows by a block.
     */
    String mallocTunables(long budgetBytes, int cpus) {
        return (hasUsableHugePages() ? "glibc.malloc.hugetlb=1:" : "") + MALLOC_TUNABLES + ":glibc.malloc.arena_max="
                + Math.max(1, Math.min(cpus / 2, budgetBytes / BYTES_PER_ARENA));
    }

    /** The options of every program. */
    List<String> common(String libraryPath) {
        return List.of(
                // Otherwise the first client waits for the flight recorder to initialize, although nothing is recorded.
                "-Dio.netty.jfr.enabled=false",
                // Reflection is used only to initialize, where generating classes for its method handles is slower.
                "-Djdk.reflect.useNativeAccessorOnly=true",
                // Netty's leak detection samples one buffer in this many. The default of 128 costs 2 percent.
                "-Dio.netty.leakDetection.samplingInterval=8192",
                // Otherwise every start unpacks the native libraries into /tmp.
                "-Djava.library.path=" + libraryPath,
                // Keep the JVM's performance counters out of /tmp too, where a slow disk would stall the server.
                "-XX:+PerfDisableSharedMem",
                "-XX:+ExitOnOutOfMemoryError",
                // A small heap that is nearly full causes frequent collections but recovers. That must not be fatal.
                "-XX:-UseGCOverheadLimit",
                // Less inlining halves the JIT compilation time, and thus the warm-up. It changes peak throughput by
                // up to 10 percent in either direction.
                "-XX:InlineSmallCode=500",
                "-XX:FreqInlineSize=100",
                // Lucene passes values of the Vector API to this method. Unless it is inlined, they are allocated on
                // the heap, and a distance takes up to a hundred times as long.
                "-XX:CompileCommand=quiet",
                "-XX:CompileCommand=inline,org.apache.lucene.internal.vectorization.PanamaVectorUtilSupport::fma");
    }

    /** The options that the jar's manifest supplies to a start with {@code -jar}. */
    List<String> opens() {
        // With access to the module system, search loads the Vector API when it needs it.
        return List.of("--add-opens=java.base/jdk.internal.module=ALL-UNNAMED", "--enable-native-access=ALL-UNNAMED");
    }

    /** The options of a tool that needs little memory and runs briefly. */
    List<String> small() {
        return custom.hasCollector()
                ? List.of(maxHeap(SMALL_HEAP_BYTES), "-XX:TieredStopAtLevel=1")
                : List.of(maxHeap(SMALL_HEAP_BYTES), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC");
    }

    /** The JVM does not start if its maximum heap size is below the initial one. */
    private String maxHeap(long bytes) {
        return "-Xmx" + Math.max(bytes >> 20, (custom.initialHeapBytes() + (1 << 20) - 1) >> 20) + "m";
    }

    /**
     * Whether the JVM would accept the {@link ClassArchive}, which has the default layout of objects. After rejecting an
     * archive, it does not use that of the JDK either.
     */
    boolean suitsClassArchive(long budgetBytes, long machineBytes) {
        long ownBytes = custom.maxHeapBytes() > 0 ? custom.maxHeapBytes() : machineBytes; // the latter for a percentage
        long heapBytes = custom.limitsHeap() ? ownBytes : MemoryBudget.heapLimit(budgetBytes);
        return !custom.configuresClassSharing()
                && !custom.changesObjectLayout()
                && Math.max(heapBytes, custom.initialHeapBytes()) <= MAX_COMPRESSED_HEAP_BYTES;
    }

    /** The limits of the heap and of direct memory for a budget. */
    List<String> limits(long budgetBytes) {
        String direct = "-XX:MaxDirectMemorySize=" + (MemoryBudget.directLimit(budgetBytes) >> 20) + "m";
        if (custom.limitsHeap()) {
            return List.of(direct);
        }
        long headroom = custom.initialHeapBytes() == 0 ? MemoryBudget.heapHeadroom(budgetBytes) : 0;
        String heap = maxHeap(MemoryBudget.heapLimit(budgetBytes) + headroom);
        return headroom == 0
                ? List.of(heap, direct)
                : List.of(heap, direct, "-D" + HeapLimit.HEADROOM_PROPERTY + "=" + headroom);
    }

    /**
     * The garbage collector and the sizes of the generations. The parallel collector has the cheapest barriers and thus
     * the best throughput. A server's young generation is small, because a pause copies what survives. It grows with the
     * heap, because each collection scans the card table of the old generation. A tool's is limited too, because touching
     * new pages is slow.
     *
     * @param isServer whether short pauses matter more than few collections
     */
    List<String> collector(long budgetBytes, int cpus, boolean isServer) {
        if (custom.hasCollector()) {
            return List.of();
        }
        List<String> options = new ArrayList<>(List.of("-XX:+UseParallelGC"));
        long initialBytes = custom.initialHeapBytes();
        long maxBytes = custom.limitsHeap() ? custom.maxHeapBytes() : MemoryBudget.heapLimit(budgetBytes);
        long heapMb = Math.max(maxBytes, initialBytes) >> 20;
        long initialMb = initialBytes >> 20;
        long youngMb = Math.min(Math.min(heapMb / 3, MAX_YOUNG_MB), isServer ? serverYoungMb(heapMb, cpus) : heapMb);
        // A custom heap that the budget may not hold is left to the JVM, which fills it only if it has to.
        boolean isCustom = custom.limitsHeap() || initialBytes > maxBytes;
        boolean mayExceedBudget = isCustom && (maxBytes == 0 || heapMb + BESIDE_CUSTOM_HEAP_MB > budgetBytes >> 20);
        if (mayExceedBudget
                || custom.sizesYoungGeneration()
                || youngMb == 0
                || (initialMb > 0 && initialMb <= youngMb)) {
            return options;
        }
        if (isServer && heapMb < TINY_HEAP_MB) {
            // The heap budget can nearly fill this heap. If a large value then stays in the young generation, the
            // parallel collector repeats full collections for minutes, whereas the serial one uses the other spaces.
            return List.of("-XX:+UseSerialGC", "-Xmn" + heapMb / 4 + "m");
        }
        options.add("-Xmn" + youngMb + "m");
        // Fix the sizes of the spaces: when they move, each collection copies to untouched pages, and the old
        // generation grows by full collections. Its pages become resident only as it fills. Objects that survive two
        // collections are promoted. A small heap needs adaptive survivor spaces, or survivors fill the old generation.
        if (heapMb >= MIN_FIXED_HEAP_MB && (initialMb == 0 || initialMb == heapMb)) {
            options.addAll(List.of(
                    "-XX:-UseAdaptiveSizePolicy", "-XX:InitialRAMPercentage=100", "-XX:MaxTenuringThreshold=2"));
            // The first collections still copy to new pages. Huge pages shorten them by a third.
            if (hasUsableHugePages()) {
                options.add("-XX:+UseTransparentHugePages");
            }
        }
        return options;
    }

    /**
     * A pause copies what survives in the young generation, so that is small. It grows with the CPUs, which fill it and
     * collect it faster, and with the heap, whose card table each collection scans. The old generation must still hold
     * the {@linkplain MemoryBudget#maxDatasetBytes largest dataset}, or every collection would be a full one.
     */
    private static long serverYoungMb(long heapMb, int cpus) {
        return Math.max(MIN_YOUNG_MB, Math.min(heapMb / 8, Math.max(heapMb / 100, cpus * YOUNG_MB_PER_CPU)));
    }
}
