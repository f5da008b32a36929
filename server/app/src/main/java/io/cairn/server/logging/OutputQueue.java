package io.cairn.server.logging;

import io.cairn.platform.threads.Threads;
import io.cairn.platform.time.Stopwatch;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes lines on a thread of its own, so that an output that blocks, such as a full pipe, blocks no other thread.
 *
 * <ul>
 *   <li>Lines are written in the order in which they were added.
 *   <li>A line that exceeds the bound is dropped. The number of dropped lines is reported in their place.
 *   <li>The monitor is never held during a write.
 * </ul>
 *
 * <p><i>Thread-safe.</i>
 */
public final class OutputQueue {
    private static final AtomicLong DROPPED = new AtomicLong();

    private record Line(Runnable write, long bytes, long droppedBefore) {}

    private final LongConsumer reportDropped;
    private final Queue<Line> lines = new ArrayDeque<>(); // the head stays until it has been written
    private long maxBytes;
    private long bytes;
    private long unreported;

    private OutputQueue(long maxBytes, LongConsumer reportDropped) {
        this.maxBytes = maxBytes;
        this.reportDropped = reportDropped;
    }

    /** Starts a queue with a daemon thread, on which {@code reportDropped} writes the number of dropped lines. */
    static OutputQueue start(String threadName, long maxBytes, LongConsumer reportDropped) {
        OutputQueue queue = new OutputQueue(maxBytes, reportDropped);
        Threads.startDaemon(threadName, queue::run);
        return queue;
    }

    /** Returns the number of lines that all queues of this process have dropped. */
    public static long droppedLines() {
        return DROPPED.get();
    }

    /** Adds or drops a line that occupies the given heap. An empty queue accepts a line of any size. */
    synchronized void add(long lineBytes, Runnable write) {
        if (!lines.isEmpty() && lineBytes > maxBytes - bytes) {
            unreported++;
            DROPPED.incrementAndGet();
        } else {
            enqueue(lineBytes, write);
        }
    }

    private void enqueue(long lineBytes, Runnable write) {
        lines.add(new Line(write, lineBytes, unreported));
        bytes += lineBytes;
        unreported = 0;
        notifyAll();
    }

    /** Stops dropping lines. It is for the last lines before the process exits. */
    synchronized void removeBound() {
        maxBytes = Long.MAX_VALUE;
    }

    /** Waits for at most the given time until the queue is empty, and returns whether it is. */
    synchronized boolean flush(long timeoutMillis) {
        long deadline = Stopwatch.nanos() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        try {
            while (!lines.isEmpty() && deadline - Stopwatch.nanos() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - Stopwatch.nanos());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return lines.isEmpty();
    }

    private void run() {
        for (Line line = next(null); ; line = next(line)) {
            try {
                if (line.droppedBefore() > 0) {
                    reportDropped.accept(line.droppedBefore());
                }
                line.write().run();
            } catch (RuntimeException | Error e) { // there is nowhere to report it, and later lines may succeed
                DROPPED.incrementAndGet();
            }
        }
    }

    private synchronized Line next(@Nullable Line written) {
        if (written != null) {
            lines.remove();
            bytes -= written.bytes();
        }
        if (lines.isEmpty() && unreported > 0) {
            enqueue(0, () -> {});
        } else if (lines.isEmpty()) {
            notifyAll(); // ends a flush
        }
        Threads.waitWhile(this, lines::isEmpty);
        return lines.element();
    }
}
