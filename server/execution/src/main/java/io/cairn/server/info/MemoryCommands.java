package io.cairn.server.info;

import static io.cairn.server.command.Reply.addField;

import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.Help;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * The MEMORY command, based on the fields of INFO memory.
 *
 * <p><i>Thread-safe.</i>
 */
public final class MemoryCommands {
    private static final long SAMPLES = 5;
    private static final int KEY_BYTES = 16;

    private final InfoSection section;
    private final LongSupplier keys;

    /** Creates the command from the memory section and the number of keys. */
    public MemoryCommands(InfoSection section, LongSupplier keys) {
        this.section = section;
        this.keys = keys;
    }

    /** The command definition. */
    public List<Command> commands() {
        return List.of(Command.container("memory")
                .group("server")
                .sub(sub("doctor", 2, this::doctor))
                .sub(sub("stats", 2, this::stats))
                .sub(sub("malloc-stats", 2, call -> pools()))
                .sub(sub("purge", 2, call -> purge()).flags(Flag.OFF_LOOP))
                .sub(sub("usage", -3, MemoryCommands::usage)
                        .flags(Flag.READONLY)
                        .keys(KeySpec.one(2, KeySpec.Access.RO)))
                .sub(Help.of(
                        "memory",
                        "server",
                        "DOCTOR",
                        "    Report memory problems.",
                        "MALLOC-STATS",
                        "    Return statistics of the JVM's memory pools.",
                        "PURGE",
                        "    Run a garbage collection, which pauses all clients.",
                        "STATS",
                        "    Return information about the server's memory usage.",
                        "USAGE <key> [SAMPLES <count>]",
                        "    Estimate the size in bytes of a key and its value by sampling the first <count> elements",
                        "    (default: 5, 0 means all)."))
                .build());
    }

    private static Command.Builder sub(String name, int arity, Handler handler) {
        return Command.of(name, arity, handler).group("server");
    }

    private InfoValues metrics(Call call) {
        return section.collect(call.batch(), Map.of(), false);
    }

    private Reply doctor(Call call) {
        InfoValues metrics = metrics(call);
        StringBuilder text = new StringBuilder();
        if (metrics.number("heap_used") > metrics.number("heap_max") / 10 * 9) {
            text.append("The heap is nearly full: see memory-budget and maxmemory-clients.\n");
        }
        if (metrics.number("used_memory") > metrics.number("total_system_memory") / 10 * 9) {
            text.append("The server uses nearly all of the machine's memory: lower memory-budget.\n");
        }
        return verbatim(text.isEmpty() ? "No problem with the server's memory was found.\n" : text.toString());
    }

    private static Reply verbatim(String text) {
        return new Reply.Verbatim("txt", text.getBytes(StandardCharsets.UTF_8));
    }

    /** The fields of Redis 8.6 in their order; 0 for structures that do not exist here. */
    private Reply stats(Call call) {
        InfoValues metrics = metrics(call);
        long used = metrics.number("used_memory");
        long peak = metrics.number("used_memory_peak");
        long data = metrics.number("used_memory_dataset");
        long allocated = metrics.number("allocator_allocated");
        long resident = metrics.number("allocator_resident");
        long count = keys.getAsLong();
        List<Reply> pairs = new ArrayList<>();
        addField(pairs, "peak.allocated", peak);
        addField(pairs, "total.allocated", used);
        addField(pairs, "startup.allocated", metrics.number("used_memory_startup"));
        addField(pairs, "replication.backlog", 0);
        addField(pairs, "replica.fullsync.buffer", 0);
        addField(pairs, "clients.slaves", 0);
        addField(pairs, "clients.normal", metrics.number("mem_clients_normal"));
        addField(pairs, "cluster.links", metrics.number("mem_cluster_links"));
        addField(pairs, "aof.buffer", 0);
        addField(pairs, "lua.caches", metrics.number("used_memory_scripts_eval"));
        addField(pairs, "functions.caches", metrics.number("used_memory_functions"));
        addField(pairs, "script.VMs", metrics.number("used_memory_vm_total"));
        addField(pairs, "overhead.db.hashtable.lut", 0);
        addField(pairs, "overhead.db.hashtable.rehashing", 0);
        addField(pairs, "overhead.total", used - data);
        addField(pairs, "db.dict.rehashing.count", 0);
        addField(pairs, "keys.count", count);
        addField(pairs, "keys.bytes-per-key", count == 0 ? 0 : data / count);
        addField(pairs, "dataset.bytes", data);
        addRatio(pairs, "dataset.percentage", 100 * data, used);
        addRatio(pairs, "peak.percentage", 100 * used, peak);
        addField(pairs, "allocator.allocated", allocated);
        addField(pairs, "allocator.active", resident);
        addField(pairs, "allocator.resident", resident);
        addField(pairs, "allocator.muzzy", 0);
        addRatio(pairs, "allocator-fragmentation.ratio", resident, allocated);
        addField(pairs, "allocator-fragmentation.bytes", resident - allocated);
        addRatio(pairs, "allocator-rss.ratio", resident, resident);
        addField(pairs, "allocator-rss.bytes", 0);
        addRatio(pairs, "rss-overhead.ratio", used, resident);
        addField(pairs, "rss-overhead.bytes", used - resident);
        addRatio(pairs, "fragmentation", used, used);
        addField(pairs, "fragmentation.bytes", 0);
        return new Reply.Pairs(pairs);
    }

    private static void addRatio(List<Reply> pairs, String name, long part, long whole) {
        pairs.add(Reply.bulk(name));
        pairs.add(Reply.real(whole == 0 ? 0 : (double) part / whole));
    }

    private static Reply pools() {
        StringBuilder text = new StringBuilder();
        for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
            text.append(pool.getName()).append(": ").append(pool.getUsage()).append('\n');
        }
        for (BufferPoolMXBean pool : ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class)) {
            text.append(pool.getName()).append(" buffers: used = ").append(pool.getMemoryUsed());
            text.append(" count = ").append(pool.getCount()).append('\n');
        }
        return verbatim(text.toString());
    }

    private static Reply purge() {
        System.gc();
        return Reply.OK;
    }

    private static Reply usage(Call call) {
        long samples = SAMPLES;
        for (int i = 3; i < call.count(); i += 2) {
            if (!call.is(i, "samples") || i + 1 == call.count()) {
                throw CommandException.syntax();
            }
            samples = call.integer(i + 1);
            if (samples < 0) {
                throw CommandException.syntax();
            }
        }
        call.batch().mode().quiet(true);
        byte[] row = call.batch().peek(call.db(), call.arg(2));
        if (row == null) {
            return Reply.NULL;
        }
        long value = ValueSize.of(call.batch(), row, samples == 0 ? Long.MAX_VALUE : samples);
        return Reply.integer(KEY_BYTES + call.arg(2).length + value);
    }
}
