package io.cairn.server.execution;

import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.batch.EngineContext;
import io.cairn.platform.threads.ElasticPool;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;

/**
 * The threads for commands that wait for the disk or for other batches, or that run for a long time.
 *
 * <p>The threads are divided into {@linkplain Lane lanes}, so that one kind of command cannot starve another. The disk
 * lane has as many threads as the latency of the disk calls for ({@link EngineContext#diskThreads}).
 *
 * <p><i>Thread-safe.</i>
 */
final class WorkerPool implements AutoCloseable {
    /** A group of threads with its own queue. */
    enum Lane {
        /** Commands that read from disk or process a lot of data. */
        DISK("disk"),
        /** Scripts, which may never finish and must not occupy the disk threads. */
        SCRIPT("script"),
        /** Commands that wait for another node. */
        REMOTE("remote"),
        /** Role changes, SHUTDOWN and SAVE, which must run regardless of client load. */
        OPERATOR("operator");

        private final String threads;

        Lane(String threads) {
            this.threads = threads;
        }

        int size(int diskThreads) {
            return switch (this) {
                case DISK -> diskThreads;
                case SCRIPT -> Math.min(diskThreads, MAX_SCRIPT_THREADS);
                case REMOTE, OPERATOR -> FEW_THREADS;
            };
        }
    }

    /** Work for a pool thread. */
    @FunctionalInterface
    interface Task {
        void run(Worker worker);

        /** The task to run instead if long-running scripts occupy all script threads. */
        default Task refused() {
            return this;
        }
    }

    private static final int FEW_THREADS = 4;
    private static final int MAX_SCRIPT_THREADS = 16;

    private final Map<Lane, ElasticPool<Task>> pools = new EnumMap<>(Lane.class);
    private final List<Integer> scriptBatches = new CopyOnWriteArrayList<>();
    private final Set<Thread> threads = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
    private final EngineContext context;

    /** Creates the lanes, whose threads start on demand; {@code workers} creates the worker for a batch. */
    WorkerPool(EngineContext context, Function<CommittableBatch, Worker> workers) {
        this.context = context;
        for (Lane lane : Lane.values()) {
            pools.put(
                    lane,
                    new ElasticPool<>(
                            lane.threads,
                            Worker.STACK_BYTES,
                            () -> runner(lane, workers.apply(new CommittableBatch(context, true)))));
        }
    }

    private Consumer<Task> runner(Lane lane, Worker worker) {
        if (lane == Lane.SCRIPT) {
            scriptBatches.add(worker.batch().owner());
        }
        threads.add(Thread.currentThread());
        worker.begin();
        return task -> {
            try {
                task.run(worker);
            } finally {
                worker.batch().abandon();
            }
        };
    }

    void add(Lane lane, Task task) {
        pool(lane).add(task, size(lane));
    }

    private int size(Lane lane) {
        return lane.size(context.diskThreads());
    }

    private ElasticPool<Task> pool(Lane lane) {
        return Objects.requireNonNull(pools.get(lane), "every lane has a pool");
    }

    /** Whether enough connections are reading from disk that their pipelines need no parallel reads of their own. */
    boolean isDiskBusy() {
        return pool(Lane.DISK).load() > Math.max(size(Lane.DISK) / 2, 1);
    }

    /** Whether one of these threads holds the keyspace lock exclusively. */
    boolean isExclusive() {
        Thread holder = context.exclusiveThread();
        return holder != null && threads.contains(holder);
    }

    /** Number of clients waiting for a thread in any lane. */
    public int waiting() {
        return pools.values().stream().mapToInt(ElasticPool::waiting).sum();
    }

    /**
     * Rejects the queued scripts with BUSY if long-running scripts occupy all script threads.
     *
     * @param busy tests whether a lock owner is running a script beyond the busy threshold
     */
    void refuseScripts(IntPredicate busy) {
        ElasticPool<Task> scripts = pool(Lane.SCRIPT);
        if (scripts.waiting() > 0 && scriptBatches.stream().filter(busy::test).count() >= size(Lane.SCRIPT)) {
            scripts.drain().forEach(task -> add(Lane.DISK, task.refused()));
        }
    }

    /** Drops the queued commands and waits for those in progress and for the threads to exit. */
    @Override
    public void close() {
        pools.values().forEach(ElasticPool::stop);
        pools.values().forEach(ElasticPool::close);
    }
}
