package io.cairn.server.execution;

import io.cairn.engine.keyspace.CommandBatch;
import io.cairn.engine.keyspace.EngineContext;
import io.cairn.wal.ThreadEnd;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads for commands that wait for the disk or for other batches, or that run for a long time.
 *
 * <p>The threads are divided into {@linkplain Lane lanes}, so that one kind of command cannot starve another. The disk
 * lane has many threads, because a disk serves many reads concurrently.
 *
 * <p>A failing task does not terminate its thread.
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

    private static final Logger LOG = LoggerFactory.getLogger(WorkerPool.class);
    private static final int FEW_THREADS = 4;
    private static final int MAX_SCRIPT_THREADS = 16;

    private final Map<Lane, BlockingQueue<Optional<Task>>> queues = new EnumMap<>(Lane.class);
    private final List<Thread> threads = new ArrayList<>();
    private final List<Integer> scriptBatches = new ArrayList<>();
    private final AtomicInteger idleDisks = new AtomicInteger();

    /** {@link Thread#start} waits for the new thread, which would delay the server's startup. */
    private final Thread starter = new Thread(() -> threads.forEach(Thread::start), "worker-start");

    /** Starts all lanes, with {@code size} disk threads; {@code workers} creates the worker for a batch. */
    WorkerPool(EngineContext context, Function<CommandBatch, Worker> workers, int size) {
        for (Lane lane : Lane.values()) {
            BlockingQueue<Optional<Task>> queue = new LinkedBlockingQueue<>();
            queues.put(lane, queue);
            for (int i = 1; i <= lane.size(size); i++) {
                CommandBatch batch = new CommandBatch(context, true);
                if (lane == Lane.SCRIPT) {
                    scriptBatches.add(batch.owner());
                }
                Worker worker = workers.apply(batch);
                Thread thread = new Thread(
                        null,
                        () -> work(worker, queue, lane == Lane.DISK ? idleDisks : new AtomicInteger()),
                        lane.threads + "-" + i,
                        Worker.STACK_BYTES);
                thread.setDaemon(true);
                threads.add(thread);
            }
        }
        starter.setDaemon(true);
        starter.start();
    }

    void add(Lane lane, Task task) {
        queue(lane).add(Optional.of(task));
    }

    private BlockingQueue<Optional<Task>> queue(Lane lane) {
        return Objects.requireNonNull(queues.get(lane), "every lane has a queue");
    }

    /** Number of clients waiting for a thread in any lane. */
    public int waiting() {
        return queues.values().stream().mapToInt(Collection::size).sum();
    }

    /** Number of idle disk threads, less the tasks queued for them. */
    int idle() {
        return idleDisks.get() - queue(Lane.DISK).size();
    }

    /** Whether tasks are waiting for a disk thread. */
    boolean isWanted() {
        return idleDisks.get() == 0 && !queue(Lane.DISK).isEmpty();
    }

    /**
     * Rejects the queued scripts with BUSY if long-running scripts occupy all script threads.
     *
     * @param busy tests whether a lock owner is running a script beyond the busy threshold
     */
    void refuseScripts(IntPredicate busy) {
        BlockingQueue<Optional<Task>> queue = queue(Lane.SCRIPT);
        if (!queue.isEmpty() && scriptBatches.stream().allMatch(busy::test)) {
            for (Optional<Task> next = queue.poll(); next != null; next = queue.poll()) {
                queue(Lane.DISK).add(next.map(Task::refused));
            }
        }
    }

    private static void work(Worker worker, BlockingQueue<Optional<Task>> tasks, AtomicInteger idle) {
        worker.begin();
        boolean more = true;
        while (more) {
            try {
                more = runNext(worker, tasks, idle);
            } catch (InterruptedException e) {
                LOG.warn("ignoring unexpected interrupt", e);
            } catch (RuntimeException | Error e) {
                LOG.error("worker thread task failed", e);
            }
        }
    }

    /**
     * A separate method, so that an idle thread keeps no reference to its last task, which may hold a large request.
     */
    private static boolean runNext(Worker worker, BlockingQueue<Optional<Task>> tasks, AtomicInteger idle)
            throws InterruptedException {
        idle.incrementAndGet();
        Optional<Task> next;
        try {
            next = tasks.take();
        } finally {
            idle.decrementAndGet();
        }
        try {
            next.ifPresent(task -> task.run(worker));
        } finally {
            worker.batch().abandon();
        }
        return next.isPresent();
    }

    /** Drops the queued commands and waits for those in progress and for the threads to exit. */
    @Override
    public void close() {
        ThreadEnd.await(starter);
        // Do not interrupt: that would close the WAL's file channels under a thread that is writing.
        queues.values().forEach(Collection::clear);
        threads.forEach(thread -> queues.values().forEach(queue -> queue.add(Optional.empty())));
        threads.stream()
                .filter(thread -> !Thread.currentThread().equals(thread)) // SHUTDOWN runs on one of them
                .forEach(ThreadEnd::await);
    }
}
