package io.cairn.server.execution;

import io.cairn.engine.rows.Need;
import io.cairn.wal.ThreadEnd;
import java.util.ArrayDeque;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What has to end before something goes on, which holds no thread meanwhile: the thread {@code waits} looks.
 *
 * <p>That may be another batch, which has a command's keys, a pause, or subscribers that have enough to do. (Room in the heap is given
 * in the order of asking, so that has a queue of its own.)
 *
 * <p><i>Thread-safe.</i>
 */
final class Conditions implements AutoCloseable {
    private record Parked(Need.Until until, Runnable again) {}

    private static final Logger LOG = LoggerFactory.getLogger(Conditions.class);
    private static final long IDLE_MILLIS = 250;

    /** The more wait, the less often they are looked at. */
    private static final int LOOKS_PER_MILLI = 1000;

    private final BlockingQueue<Parked> arrivals = new LinkedBlockingQueue<>();
    private final Runnable tick;
    private final Thread thread;
    private volatile boolean closed;

    /** Begins to watch; {@code tick} is called four times a second, or more often. */
    Conditions(Runnable tick) {
        this.tick = tick;
        thread = new Thread(this::watch, "waits");
        thread.setDaemon(true);
        thread.start();
    }

    /** Calls {@code again} when {@code until} is over, which is asked about every millisecond; both on another thread, and quick. */
    void await(Need.Until until, Runnable again) {
        arrivals.add(new Parked(until, again));
    }

    private void watch() {
        ArrayDeque<Parked> waiting = new ArrayDeque<>();
        while (!closed) {
            try {
                long millis = waiting.isEmpty() ? IDLE_MILLIS : 1 + waiting.size() / LOOKS_PER_MILLI;
                Parked next = arrivals.poll(millis, TimeUnit.MILLISECONDS);
                if (next != null) {
                    waiting.add(next);
                    arrivals.drainTo(waiting);
                }
                for (int left = waiting.size(); left > 0; left--) {
                    look(waiting);
                }
                tick.run();
            } catch (InterruptedException e) {
                LOG.warn("interrupted, which means nothing here", e);
            } catch (RuntimeException | Error e) {
                LOG.error("watching those who wait failed, it goes on", e);
            }
        }
    }

    /** Looks at the first, which then is the last, or none of them. */
    private static void look(ArrayDeque<Parked> waiting) {
        Parked first = waiting.element();
        boolean isOver = first.until().isOver();
        if (isOver) {
            first.again().run(); // may fail for want of memory: then it is tried again
        }
        waiting.remove();
        if (!isOver) {
            waiting.add(first);
        }
    }

    /** Forgets those who wait. */
    @Override
    public void close() {
        closed = true;
        ThreadEnd.await(thread);
    }
}
