package io.cairn.bench.commands;

import io.cairn.bench.commands.WorkloadTable.Data;
import io.cairn.bench.commands.WorkloadTable.Workload;
import io.cairn.bench.process.ServerProcess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import redis.clients.jedis.Jedis;

/**
 * Measures the CPU time per request of one server. A workload runs in windows until the JIT compiler is quiet and the
 * cost has stopped falling, and the last three windows count. Later flushes and compactions do not.
 *
 * <p><i>Confined to the main thread.</i>
 */
final class CostMeter {
    private static final int COUNTED_WINDOWS = 3;
    private static final int MAX_WINDOWS = 14;
    private static final double STEADY_SHARE = 0.85;
    private static final int LOAD_DEPTH = 200;

    /** A server is idle if it uses less than a thirtieth of a CPU for this long. */
    private static final int IDLE_MILLIS = 90;

    private static final int MAX_IDLE_CHECKS = 250;

    private final WorkloadTable table;
    private final ServerProcess server;
    private final boolean isCairn;
    private final CpuClock clock;
    private final Map<String, String> digests = new HashMap<>();
    private final Set<Data> loaded = new HashSet<>();

    private record Window(long nanos, long compilerNanos, long requests) {
        Window plus(Window other) {
            return new Window(nanos + other.nanos, compilerNanos + other.compilerNanos, requests + other.requests);
        }

        double micros() {
            return nanos / 1e3 / requests;
        }
    }

    CostMeter(WorkloadTable table, ServerProcess server, boolean isCairn) {
        this.table = table;
        this.server = server;
        this.isCairn = isCairn;
        this.clock = new CpuClock(server.pid());
        try (Jedis client = server.client()) {
            table.scripts().forEach((name, text) -> digests.put(name, client.scriptLoad(text)));
        }
    }

    /** Returns the microseconds of CPU time per request. */
    double measure(Workload workload, long windowNanos) throws IOException, InterruptedException {
        for (Data data : table.dataOf(workload, "")) {
            if (loaded.add(data)) {
                load(data);
            }
        }
        try (Connections clients = new Connections();
                Connections subscribers = new Connections()) {
            clients.open(server.port(), workload.connections());
            for (Data data : table.dataOf(workload, "listen:")) {
                subscribers.open(server.port(), data.repetitions());
                subscribers.exchange(new RequestText(data.request(), digests), 1);
            }
            if (isCairn) {
                flush();
            }
            RequestText requests = new RequestText(workload.request(), digests);
            List<Window> windows = new ArrayList<>();
            while (!isSteady(windows, windowNanos)) {
                windows.add(run(workload, requests, clients, subscribers, windowNanos));
            }
            return counted(windows).micros();
        }
    }

    private static boolean isSteady(List<Window> windows, long windowNanos) {
        int size = windows.size();
        return size == MAX_WINDOWS
                || (size > COUNTED_WINDOWS
                        && counted(windows).compilerNanos < windowNanos
                        && windows.get(size - 1).micros()
                                > STEADY_SHARE
                                        * windows.get(size - COUNTED_WINDOWS).micros());
    }

    private static Window counted(List<Window> windows) {
        return windows.stream()
                .skip(windows.size() - (long) COUNTED_WINDOWS)
                .reduce(Window::plus)
                .orElseThrow();
    }

    private Window run(
            Workload workload, RequestText requests, Connections clients, Connections subscribers, long nanos)
            throws IOException, InterruptedException {
        List<Data> again = table.dataOf(workload, "again:");
        long start = workNanos();
        long compilerStart = clock.compilerNanos();
        long end = System.nanoTime() + nanos;
        long sent = 0;
        do {
            for (Data data : again) {
                long before = workNanos();
                load(data);
                start += workNanos() - before;
            }
            clients.exchange(requests, workload.depth());
            subscribers.drain();
            sent += (long) workload.connections() * workload.depth();
        } while (System.nanoTime() - end < 0);
        return new Window(workNanos() - start, clock.compilerNanos() - compilerStart, sent);
    }

    private long workNanos() throws IOException, InterruptedException {
        Thread.sleep(2); // the time of a thread is exact once it sleeps
        return clock.workNanos();
    }

    private void load(Data data) throws IOException {
        RequestText requests = new RequestText(data.request(), digests);
        try (Connections client = new Connections()) {
            client.open(server.port(), 1);
            for (int left = data.repetitions(); left > 0; left -= LOAD_DEPTH) {
                client.exchange(requests, Math.min(left, LOAD_DEPTH));
            }
        }
    }

    /** Moves the data to RocksDB, and waits for the background work of earlier workloads. */
    private void flush() throws IOException, InterruptedException {
        try (Jedis client = server.client()) {
            client.bgrewriteaof();
            for (int checks = 0; checks < MAX_IDLE_CHECKS; checks++) {
                long before = clock.workNanos();
                Thread.sleep(IDLE_MILLIS);
                if (clock.workNanos() - before < IDLE_MILLIS * 1_000_000L / 30
                        && client.info("persistence").contains("aof_rewrite_in_progress:0")) {
                    return;
                }
            }
        }
        throw new IOException(server.name() + " does not become idle, see " + server.log());
    }
}
