package io.cairn.replication.simulation;

import io.cairn.testing.Trace;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The scheduler and the network of a simulation.
 *
 * <p><i>Confined to the test's thread</i>, and to the threads that it is waiting for.
 */
final class World {
    private record Timed(long atMillis, long order, Runnable task) implements Comparable<Timed> {
        @Override
        public int compareTo(Timed other) {
            return atMillis != other.atMillis
                    ? Long.compare(atMillis, other.atMillis)
                    : Long.compare(order, other.order);
        }
    }

    private final Random random;
    private final Trace trace;
    private final ConcurrentLinkedQueue<Runnable> posted = new ConcurrentLinkedQueue<>();
    private final PriorityQueue<Timed> timed = new PriorityQueue<>();
    private final SnapshotThreads snapshots = new SnapshotThreads(this);
    private final AtomicLong clock = new AtomicLong(1_700_000_000_000L);
    private final Map<Integer, SimulatedNode> listening = new HashMap<>();
    private final List<Pipe> pipes = new ArrayList<>();
    private final Set<List<SimulatedNode>> blocked = new HashSet<>(); // sender and receiver
    private final Set<SimulatedNode> paused = new HashSet<>();
    private long order;

    World(Random random) {
        this(random, Trace.NONE);
    }

    World(Random random, Trace trace) {
        this.random = random;
        this.trace = trace;
    }

    void trace(Supplier<String> event) {
        trace.record(millis(), event);
    }

    long millis() {
        return clock.get();
    }

    Random random() {
        return random;
    }

    /** Runs a task on the scheduler's thread, as soon as it gets there; any thread. */
    void post(Runnable task) {
        posted.add(task);
    }

    void after(long millis, Runnable task) {
        timed.add(new Timed(clock.get() + millis, order++, task));
    }

    SnapshotThreads snapshots() {
        return snapshots;
    }

    void listen(int port, SimulatedNode node) {
        listening.put(port, node);
    }

    void unlisten(int port) {
        listening.remove(port);
    }

    SimulatedNode at(int port) {
        return listening.get(port);
    }

    void opened(Pipe pipe) {
        pipes.add(pipe);
    }

    /** Cuts a random connection. */
    void cutOne() {
        pipes.removeIf(pipe -> !pipe.isOpen());
        if (!pipes.isEmpty()) {
            pipes.get(random.nextInt(pipes.size())).cut();
        }
    }

    void cutAllOf(SimulatedNode node) {
        for (Pipe pipe : new ArrayList<>(pipes)) {
            if (pipe.isOpen() && pipe.joins(node)) {
                pipe.cut();
            }
        }
        settle();
    }

    /** Delays everything that one node sends to another until {@link #heal}. */
    void block(SimulatedNode from, SimulatedNode to) {
        blocked.add(List.of(from, to));
    }

    /** Stops a node's timers and input until {@link #heal}, as SIGSTOP does. */
    void pause(SimulatedNode node) {
        paused.add(node);
    }

    boolean isPaused(SimulatedNode node) {
        return paused.contains(node);
    }

    boolean delivers(SimulatedNode from, SimulatedNode to) {
        return !isPaused(to) && !blocked.contains(List.of(from, to));
    }

    /** Ends all partitions and pauses. What they have delayed arrives within the next 100 ms. */
    void heal() {
        blocked.clear();
        paused.clear();
        pipes.removeIf(pipe -> !pipe.isOpen());
        pipes.forEach(pipe -> after(random.nextInt(100), pipe::retransmit));
    }

    /** Lets time pass, with everything that happens meanwhile. */
    void run(long millis) {
        long end = clock.get() + millis;
        while (true) {
            settle();
            Timed next = timed.peek();
            if (next == null || next.atMillis() > end) {
                clock.set(end);
                return;
            }
            timed.remove();
            clock.set(Math.max(clock.get(), next.atMillis()));
            trace(() -> "timer " + next.order());
            next.task().run();
        }
    }

    private void settle() {
        for (Runnable task = posted.poll(); task != null; task = posted.poll()) {
            task.run();
        }
    }
}
