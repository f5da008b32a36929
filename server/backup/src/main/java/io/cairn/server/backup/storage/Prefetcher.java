package io.cairn.server.backup.storage;

import io.cairn.platform.threads.Threads;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Applies a reader to a list of items, and returns the results in order. It can work on several items ahead, on
 * threads named {@code prefetch}, to hide the latency of requests or to use more processors. An error is thrown when its item is reached.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class Prefetcher<T, R> implements AutoCloseable {
    private static final int WINDOW = 8;

    /** Must be thread-safe. */
    public interface Reader<T, R> {
        R read(T item) throws IOException;
    }

    private record Job<R>(FutureTask<R> result, Thread thread) {}

    private final Iterator<T> items;
    private final Reader<T, R> reader;
    private final boolean isParallel;
    private final Deque<Job<R>> jobs = new ArrayDeque<>();

    public Prefetcher(List<T> items, boolean readsAhead, Reader<T, R> reader) {
        this.items = items.iterator();
        this.reader = reader;
        this.isParallel = readsAhead && items.size() > 1;
    }

    public boolean hasNext() {
        return items.hasNext() || !jobs.isEmpty();
    }

    /** The result for the next item. */
    public R next() throws IOException {
        if (!isParallel) {
            return reader.read(items.next());
        }
        while (jobs.size() < WINDOW && items.hasNext()) {
            T item = items.next();
            FutureTask<R> result = new FutureTask<>(() -> reader.read(item));
            jobs.add(new Job<>(result, Threads.startDaemon("prefetch", result)));
        }
        try {
            return jobs.remove().result().get();
        } catch (InterruptedException e) {
            throw new InterruptedIOException("cancelled");
        } catch (ExecutionException e) {
            throw IoErrors.cause(e);
        }
    }

    /** Cancels the work in progress and waits for it, because a reader may write files. */
    @Override
    public void close() {
        jobs.forEach(job -> job.result().cancel(true));
        try {
            for (Job<R> job : jobs) {
                job.thread().join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        jobs.clear();
    }
}
