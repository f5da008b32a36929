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
 * Threads where commands run that wait: for the disk, for other batches, for a long time.
 *
 * <p>There are several kinds ({@link Lane}), so that no command waits for a thread because of another kind. Of those for the disk there
 * are many, because a disk answers many reads at a time.
 *
 * <p>A thread outlives whatever fails on it.
 *
 * <p><i>Thread-safe.</i>
 */
final class WorkerPool implements AutoCloseable {
    /** What the threads are for. */
    enum Lane {
        /** Commands that read from the disk, or work on much. */
        DISK("disk"),
        /** Scripts, which may never end: they must not keep others from the disk. */
        SCRIPT("script"),
        /** Commands that wait for another node. */
        REMOTE("remote"),
        /** Changes of role, SHUTDOWN, SAVE: the operator gets through, whatever clients do. */
        OPERATOR("operator");

        private final String threads;

        Lane(String threads) {
            this.threads = threads;
        }

        int size(int diskThreads) {
            return switch (this) {
                case DISK -> diskThreads;
                case SCRIPT -> Math.min(diskThreads, SCRIPT_THREADS_MOST);
                case REMOTE, OPERATOR -> FEW_THREADS;
            };
        }
    }

    /** What a thread does next. */
    @FunctionalInterface
    interface Task {
        void run(Worker worker);

        /** What is run if it would have to wait for scripts that last. */
        default Task refused() {
            return this;
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(WorkerPool.class);
    private static final int FEW_THREADS = 4;
    private static final int SCRIPT_THREADS_MOST = 16;

    private final Map<Lane, BlockingQueue<Optional<Task>>> queues = new EnumMap<>(Lane.class);
    private final List<Thread> threads = new ArrayList<>();
    private final List<Integer> scriptBatches = new ArrayList<>();
    private final AtomicInteger idleDisks = new AtomicInteger();

    /** Starts {@code size} threads for the disk, and others; {@code workers} makes one for a batch. */
    WorkerPool(EngineContext handle, Function<CommandBatch, Worker> workers, int size) {
        for (Lane lane : Lane.values()) {
            BlockingQueue<Optional<Task>> queue = new LinkedBlockingQueue<>();
            queues.put(lane, queue);
            for (int i = 1; i <= lane.size(size); i++) {
                CommandBatch batch = new CommandBatch(handle, true);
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
        threads.forEach(Thread::start);
    }

    void add(Lane lane, Task task) {
        queue(lane).add(Optional.of(task));
    }

    private BlockingQueue<Optional<Task>> queue(Lane lane) {
        return Objects.requireNonNull(queues.get(lane), "there is one for each lane");
    }

    /** How many clients wait for a thread of any lane. */
    public int waiting() {
        return queues.values().stream().mapToInt(Collection::size).sum();
    }

    /** How many threads for the disk have nothing to do. */
    int idle() {
        return idleDisks.get() - queue(Lane.DISK).size();
    }

    /** Whether others want the threads for the disk. */
    boolean isWanted() {
        return idleDisks.get() == 0 && !queue(Lane.DISK).isEmpty();
    }

    /**
     * If all threads for scripts run some that last, those who wait for one are told as if they waited for keys.
     *
     * @param busy says of an owner of keys whether it runs a script for too long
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
                LOG.warn("interrupted, which means nothing here", e);
            } catch (RuntimeException | Error e) {
                LOG.error("task failed", e);
            }
        }
    }

    /** A method of its own, so that a thread that waits holds nothing of its last task: a request may be large. */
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

    /** Lets commands under way finish, drops those that wait, and waits for the threads. */
    @Override
    public void close() {
        // No interrupts: they would close the log's files under a thread that writes to them.
        queues.values().forEach(Collection::clear);
        threads.forEach(thread -> queues.values().forEach(queue -> queue.add(Optional.empty())));
        threads.stream()
                .filter(thread -> !Thread.currentThread().equals(thread)) // SHUTDOWN runs on one of them
                .forEach(ThreadEnd::await);
    }
}
