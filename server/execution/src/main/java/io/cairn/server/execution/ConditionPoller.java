package io.cairn.server.execution;

import io.cairn.engine.rows.Need;
import io.cairn.platform.threads.Threads;
import java.util.ArrayDeque;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the conditions that suspended requests wait for. One thread, {@code condition-poller}, polls them all, so such
 * a request occupies no thread.
 *
 * <p>A request may wait for another batch to release its keys, for a pause to end, or for pub/sub back-pressure to
 * clear. Heap reservations are granted in FIFO order and have their own queue.
 *
 * <p><i>Thread-safe.</i>
 */
final class ConditionPoller implements AutoCloseable {
    private record Parked(Need.Until until, Runnable again) {}

    private static final Logger LOG = LoggerFactory.getLogger(ConditionPoller.class);
    private static final long IDLE_MILLIS = 250;

    /** Each multiple of this number of parked requests lengthens the polling interval by a millisecond. */
    private static final int PARKED_PER_MILLI = 1000;

    private final BlockingQueue<Parked> arrivals = new LinkedBlockingQueue<>();
    private final Runnable tick;
    private final Thread thread;
    private volatile boolean closed;

    /** Starts the polling thread, which also calls {@code tick} at least four times per second. */
    ConditionPoller(Runnable tick) {
        this.tick = tick;
        thread = Threads.startDaemon("condition-poller", this::watch);
    }

    /**
     * Calls {@code again} when {@code until} is over, polling about every millisecond. Both run on the polling thread
     * and must not block.
     */
    void await(Need.Until until, Runnable again) {
        arrivals.add(new Parked(until, again));
    }

    private void watch() {
        ArrayDeque<Parked> waiting = new ArrayDeque<>();
        while (!closed) {
            try {
                long millis = waiting.isEmpty() ? IDLE_MILLIS : 1 + waiting.size() / PARKED_PER_MILLI;
                Parked next = arrivals.poll(millis, TimeUnit.MILLISECONDS);
                if (next != null) {
                    waiting.add(next);
                    arrivals.drainTo(waiting);
                }
                for (int left = waiting.size(); left > 0; left--) {
                    pollFirst(waiting);
                }
                tick.run();
            } catch (InterruptedException e) {
                LOG.warn("ignoring unexpected interrupt", e);
            } catch (RuntimeException | Error e) {
                LOG.error("polling waiting commands failed; continuing", e);
            }
        }
    }

    /** Polls the head of the queue, and either resumes it or moves it to the tail. */
    private static void pollFirst(ArrayDeque<Parked> waiting) {
        Parked first = waiting.element();
        boolean isOver = first.until().isOver();
        if (isOver) {
            first.again().run(); // if this runs out of memory, the next poll retries it
        }
        waiting.remove();
        if (!isOver) {
            waiting.add(first);
        }
    }

    /** Stops the thread and drops the parked requests. */
    @Override
    public void close() {
        closed = true;
        await(() -> true, () -> {}); // wakes the thread

        Threads.join(thread);
    }
}
