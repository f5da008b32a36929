package io.cairn.engine.rows;

import java.util.function.IntSupplier;

/**
 * The threads that read values ahead of the scans of all keys in one view. Their number follows the disk's latency.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ScanPool implements AutoCloseable {
    /** On a volume with 3,000 operations per second, this many reads delay a client's read by less than 3 ms. */
    private static final int THREADS_BESIDE_CLIENTS = 8;

    private final ElasticPool<Runnable> threads = new ElasticPool<>("scan-read", 0, () -> Runnable::run);
    private final DiskReads reads;
    private final IntSupplier findMaxThreads;
    private volatile int maxThreads;
    private volatile DiskReads clientReads = new DiskReads();

    /**
     * Creates a pool without threads.
     *
     * @param findMaxThreads returns the number of cursors that the view can afford at a time; it is called on first use
     */
    public ScanPool(DiskReads reads, IntSupplier findMaxThreads) {
        this.reads = reads;
        this.findMaxThreads = findMaxThreads;
    }

    /** Makes the pool use few threads while the reads of a live store wait for the same slow disk. */
    public void yieldTo(DiskReads ofClients) {
        clientReads = ofClients;
    }

    /** Returns the number of reads that should be in flight now. */
    public int concurrency() {
        if (maxThreads == 0) {
            maxThreads = findMaxThreads.getAsInt();
        }
        return Math.min(maxThreads, clientReads.isSlowAndBusy() ? THREADS_BESIDE_CLIENTS : reads.concurrency());
    }

    /** Queues a task. It never runs if the pool is closed first. */
    public void start(Runnable task) {
        threads.add(task, concurrency());
    }

    /** Waits for the tasks in progress. */
    @Override
    public void close() {
        threads.close();
    }
}
