package io.cairn.bench.mixed;

import io.cairn.bench.process.ServerProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;

/**
 * One kind of client workload. Each client repeats a step on its own connection and thread, and the latency of every
 * step is recorded.
 *
 * <p>A client stops if a step fails or gets a wrong reply, which {@link #failure()} reports.
 *
 * <p><i>Thread-safe.</i>
 */
final class ClientGroup {
    /** One step of a client. */
    interface Step {
        /** Runs the step. Returns false if a reply is wrong. */
        boolean run(Jedis jedis, Random random);
    }

    private static final long MAX_MICROS = 600_000_000;

    private final String name;
    private final int clients;
    private final Step step;
    private final Recorder micros = new Recorder(MAX_MICROS, 3);
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

    ClientGroup(String name, int clients, Step step) {
        this.name = name;
        this.clients = clients;
        this.step = step;
    }

    String name() {
        return name;
    }

    /** Starts the clients, which stop at {@code endNanos}. */
    void start(ServerProcess server, long endNanos) {
        for (int i = 0; i < clients; i++) {
            Random random = new Random(i);
            Thread thread = new Thread(() -> run(server, random, endNanos), name + "-" + i);
            thread.setDaemon(true);
            threads.add(thread);
            thread.start();
        }
    }

    private void run(ServerProcess server, Random random, long endNanos) {
        try (Jedis jedis = server.client()) {
            while (System.nanoTime() < endNanos) {
                long before = System.nanoTime();
                if (!step.run(jedis, random)) {
                    throw new IllegalStateException(name + ": a reply was wrong");
                }
                micros.recordValue(Math.min(MAX_MICROS, (System.nanoTime() - before) / 1000));
            }
        } catch (RuntimeException e) {
            failure.compareAndSet(null, e);
        }
    }

    /** Waits until all clients have stopped. */
    void join() throws InterruptedException {
        for (Thread thread : threads) {
            thread.join();
        }
    }

    /** Returns the first failure that stopped a client, or null. */
    @Nullable
    Throwable failure() {
        return failure.get();
    }

    /** Returns the step latencies, in microseconds. */
    Histogram times() {
        return micros.getIntervalHistogram();
    }
}
