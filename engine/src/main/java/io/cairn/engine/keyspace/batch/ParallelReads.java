package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.ReadPool;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Runs reads that only fill the caches on the read pool of the current store.
 *
 * <p><i>Thread-safe.</i>
 */
final class ParallelReads {
    private final EngineContext context;

    ParallelReads(EngineContext context) {
        this.context = context;
    }

    /** Starts reads on a pool thread. */
    Prefetch start(Runnable reads) {
        Prefetch prefetch = new Prefetch(reads);
        ReadPool pool = context.keyspace().readPool();
        if (pool != null) {
            pool.threads().add(prefetch::run, context.diskThreads());
        }
        return prefetch;
    }

    /** Performs reads on this thread and on the pool, and waits for them. Only a few are queued at a time. */
    void run(List<Runnable> reads) {
        int max = context.diskThreads();
        Deque<Prefetch> started = new ArrayDeque<>();
        for (int i = 0; i < reads.size(); i++) {
            if (started.size() == max) {
                started.remove().await();
            }
            started.add(i == reads.size() - 1 ? new Prefetch(reads.get(i)) : start(reads.get(i)));
        }
        started.descendingIterator().forEachRemaining(Prefetch::await); // the pool takes them from the other end
    }
}
