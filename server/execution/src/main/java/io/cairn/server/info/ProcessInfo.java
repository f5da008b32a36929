package io.cairn.server.info;

import static io.cairn.server.info.InfoValues.decimal;

import io.cairn.engine.budget.MachineMemory;
import io.cairn.engine.budget.NativeMemory;
import io.cairn.platform.threads.RunQueue;
import io.cairn.server.script.Scripts;
import io.cairn.server.stats.HotKeys;
import java.io.File;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.lang.management.MemoryUsage;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;

/**
 * The INFO sections about this process: memory and CPU time, read from {@code /proc} if it exists.
 *
 * <p><i>Immutable.</i>
 */
public final class ProcessInfo {
    private static final long KIB = 1024;
    private static final String STATUS = "/proc/self/status";
    private static final double TICKS_PER_SECOND = 100; // sysconf(_SC_CLK_TCK) on every Linux platform that has a JVM

    /** Finding a bean takes longer than reading it. They are loaded on first use, which keeps them out of the startup. */
    private static final class Beans {
        static final MemoryMXBean MEMORY = ManagementFactory.getMemoryMXBean();
        static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
        static final List<BufferPoolMXBean> BUFFERS = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class);
    }

    private ProcessInfo() {}

    /**
     * The Memory section. {@code dataset} supplies the bytes of rows that are permanently in memory, and
     * {@code collected} adds the fields about background freeing.
     */
    public static InfoSection memory(
            LongSupplier dataset,
            LongSupplier clients,
            LongSupplier maxMemory,
            Supplier<String> policy,
            Scripts scripts,
            Consumer<InfoSection.Fields> collected,
            MemoryBudgetInfo shares) {
        long startup =
                MachineMemory.bytesOf(MachineMemory.text(new File(STATUS)), "VmRSS:"); // the data is not loaded yet
        long system = MachineMemory.bytesOf(MachineMemory.text(new File("/proc/meminfo")), "MemTotal:");
        return new InfoSection("Memory", true, fields -> {
            MemoryUsage heap = Beans.MEMORY.getHeapMemoryUsage();
            long buffers = NativeMemory.allocatedBytes();
            for (BufferPoolMXBean pool : Beans.BUFFERS) {
                buffers += pool.getName().equals("direct") ? pool.getMemoryUsed() : 0;
            }
            String status = MachineMemory.text(new File(STATUS));
            long resident = MachineMemory.bytesOf(status, "VmRSS:");
            long rss = resident > 0 ? resident : heap.getCommitted() + buffers; // an estimate without /proc
            long peak = Math.max(rss, MachineMemory.bytesOf(status, "VmHWM:"));
            long data = dataset.getAsLong();
            // The whole heap is committed at the start, but its pages become resident only as it fills.
            long residentHeap = Math.max(heap.getUsed(), Math.min(heap.getCommitted(), rss));
            long lua = scripts.luaBytes();
            Scripts.FunctionCounts functions = scripts.functionCounts(fields.batch());
            fields.add("used_memory", rss)
                    .add("used_memory_human", human(rss))
                    .add("used_memory_rss", rss)
                    .add("used_memory_rss_human", human(rss))
                    .add("used_memory_peak", peak)
                    .add("used_memory_peak_human", human(peak))
                    .add("heap_used", heap.getUsed())
                    .add("heap_max", heap.getMax())
                    .add("direct_buffers", buffers)
                    .add("used_memory_peak_perc", percent(rss, peak))
                    .add("used_memory_dataset", data)
                    .add("used_memory_dataset_perc", percent(data, rss))
                    .add("used_memory_overhead", rss - data)
                    .add("used_memory_startup", startup)
                    .add("total_system_memory", system)
                    .add("total_system_memory_human", human(system))
                    .add("used_memory_lua", lua)
                    .add("used_memory_lua_human", human(lua))
                    .add("used_memory_vm_eval", lua)
                    .add("used_memory_vm_total", lua)
                    .add("used_memory_vm_total_human", human(lua))
                    .add("used_memory_scripts_eval", scripts.textBytes())
                    .add("used_memory_functions", functions.textBytes())
                    .add("used_memory_scripts", scripts.textBytes() + functions.textBytes())
                    .add("used_memory_scripts_human", human(scripts.textBytes() + functions.textBytes()))
                    .add("number_of_cached_scripts", scripts.count())
                    .add("number_of_functions", functions.functions())
                    .add("number_of_libraries", functions.libraries())
                    .add("mem_clients_normal", clients.getAsLong())
                    .add("maxmemory", maxMemory.getAsLong())
                    .add("maxmemory_human", human(maxMemory.getAsLong()))
                    .add("maxmemory_policy", policy.get())
                    .add("mem_allocator", "jvm")
                    .add("allocator_allocated", heap.getUsed())
                    .add("allocator_active", residentHeap)
                    .add("allocator_resident", residentHeap)
                    .add("allocator_frag_ratio", ratio(residentHeap, heap.getUsed()))
                    .add("allocator_frag_bytes", residentHeap - heap.getUsed())
                    .add("allocator_rss_ratio", decimal(1, 2))
                    .add("rss_overhead_ratio", ratio(rss, residentHeap))
                    .add("rss_overhead_bytes", rss - residentHeap)
                    .add("mem_fragmentation_ratio", decimal(1, 2)) // used_memory is the RSS
                    .absent("mem_fragmentation_bytes allocator_rss_bytes used_memory_vm_functions"
                            + " mem_not_counted_for_evict mem_replication_backlog mem_total_replication_buffers"
                            + " mem_clients_slaves mem_aof_buffer active_defrag_running allocator_muzzy"
                            + " mem_replica_full_sync_buffer mem_overhead_db_hashtable_rehashing"
                            + " mem_cluster_slot_migration_input_buffer mem_cluster_slot_migration_input_buffer_peak"
                            + " mem_cluster_slot_migration_output_buffer");
            collected.accept(fields);
            shares.add(fields);
        });
    }

    /** The CPU section. */
    public static InfoSection cpu() {
        LongAccumulator kernelMicros =
                new LongAccumulator(Math::max, 0); // keeps the difference of two clocks monotonic
        RunQueue loopWaits = new RunQueue("io-");
        return new InfoSection("CPU", true, fields -> {
            String[] times = statFields();
            fields.add("used_cpu_sys", seconds(times, 14))
                    .add("used_cpu_user", seconds(times, 13))
                    .add("used_cpu_sys_children", seconds(times, 16))
                    .add("used_cpu_user_children", seconds(times, 15));
            List<Thread> loops = threads("io-");
            long loopMicros = threadMicros(loops, Beans.THREADS::getThreadCpuTime);
            long userMicros = Math.min(loopMicros, threadMicros(loops, Beans.THREADS::getThreadUserTime));
            kernelMicros.accumulate(loopMicros - userMicros);
            fields.add("used_cpu_sys_main_thread", micros(kernelMicros.get()))
                    .add("used_cpu_user_main_thread", micros(userMicros))
                    .add("available_cpus", Runtime.getRuntime().availableProcessors())
                    .add("io_threads_cpu_wait_usec", loopWaits.totalNanos(loops.size()) / 1000);
            CpuQuota quota = CpuQuota.read(new File("/"));
            fields.add("cpu_quota", decimal(quota.cpus(), 2))
                    .add("cpu_quota_periods", quota.periods())
                    .add("cpu_throttled_periods", quota.throttledPeriods())
                    .add("cpu_throttled_usec", quota.throttledMicros());
        });
    }

    /** CPU time of this process since startup. */
    public static HotKeys.CpuTime cpuTime() {
        String[] times = statFields();
        return new HotKeys.CpuTime(millis(times, 13), millis(times, 14));
    }

    private static long millis(String[] times, int index) {
        return index < times.length ? (long) (Long.parseLong(times[index]) * 1000 / TICKS_PER_SECOND) : 0;
    }

    /** CPU time of the threads with the given name prefix. The event loops correspond to the Redis main thread. */
    static long threadMicros(String prefix) {
        return threadMicros(threads(prefix), Beans.THREADS::getThreadCpuTime);
    }

    private static long threadMicros(List<Thread> threads, LongUnaryOperator nanosOfThread) {
        long nanos = 0;
        for (Thread thread : threads) {
            nanos += Math.max(0, nanosOfThread.applyAsLong(thread.threadId()));
        }
        return nanos / 1000;
    }

    private static List<Thread> threads(String prefix) {
        ThreadGroup root = Thread.currentThread().getThreadGroup();
        while (root.getParent() != null) {
            root = root.getParent();
        }
        Thread[] threads = new Thread[2 * Beans.THREADS.getThreadCount()];
        List<Thread> found = new ArrayList<>();
        for (int i = root.enumerate(threads) - 1; i >= 0; i--) {
            if (threads[i].getName().startsWith(prefix)) {
                found.add(threads[i]);
            }
        }
        return found;
    }

    private static InfoValues.Decimal micros(long micros) {
        return decimal(micros / 1e6, 6);
    }

    private static String percent(long part, long whole) {
        return decimal(whole == 0 ? 0 : 100.0 * part / whole, 2) + "%";
    }

    private static InfoValues.Decimal ratio(long part, long whole) {
        return decimal(whole == 0 ? 0 : (double) part / whole, 2);
    }

    private static InfoValues.Decimal seconds(String[] stat, int index) {
        double ticks = index < stat.length ? Double.parseDouble(stat[index]) : 0;
        return decimal(ticks / TICKS_PER_SECOND, 6);
    }

    /** The fields of {@code /proc/self/stat}, indexed from 0. The second, which may contain spaces, is replaced. */
    private static String[] statFields() {
        String stat = MachineMemory.text(new File("/proc/self/stat"));
        return ("pid -" + stat.substring(stat.lastIndexOf(')') + 1)).split(" ");
    }

    static String human(long bytes) {
        if (bytes < KIB) {
            return bytes + "B";
        }
        String[] units = {"K", "M", "G", "T", "P"};
        double value = bytes;
        int unit = -1;
        while (value >= KIB && unit < units.length - 1) {
            value /= KIB;
            unit++;
        }
        return decimal(value, 2) + units[unit];
    }
}
