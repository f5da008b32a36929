package io.cairn.engine.rows;

import io.cairn.platform.threads.ElasticPool;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The threads that read values ahead of the scans of all keys in one view. Their number follows the disk's latency.
 *
 * <p><i>Thread-safe.</i>
 */
public final class ScanPool implements AutoCloseable {
    /** On a volume with 3,000 operations per second, this many reads delay a client's read by less than 3 ms. */
    private static final int THREADS_BESIDE_CLIENTS = 8;

    /** Finds the limits of a view. */
    public interface Limits {
        /** Returns a limit that excludes nothing, and is quick to find. */
        ScanLimit initial();

        /** Returns a limit with more threads, if excluding values allows that. It follows {@link #initial}, and may take long. */
        ScanLimit refined(BooleanSupplier isCancelled);
    }

    private final ElasticPool<Runnable> threads = new ElasticPool<>("scan-read", 0, () -> Runnable::run);
    private final DiskReads reads;
    private final Limits limits;
    private volatile @Nullable ScanLimit limit;
    private volatile DiskReads clientReads = new DiskReads();

    /** Creates a pool without threads. */
    public ScanPool(DiskReads reads, Limits limits) {
        this.reads = reads;
        this.limits = limits;
    }

    /** Makes the pool use few threads while the reads of a live store wait for the same slow disk. */
    public void yieldTo(DiskReads ofClients) {
        clientReads = ofClients;
    }

    /** Returns the number of reads that should be in flight now. */
    public int concurrency() {
        return Math.min(limit().threads(), clientReads.isSlowAndBusy() ? THREADS_BESIDE_CLIENTS : reads.concurrency());
    }

    /** Returns the limit that a task must respect if it starts now. */
    public ScanLimit limit() {
        ScanLimit known = limit;
        return known == null ? findLimit() : known;
    }

    private synchronized ScanLimit findLimit() {
        ScanLimit found = limit;
        if (found == null) {
            found = limits.initial();
            limit = found;
            threads.add(() -> limit = limits.refined(threads::isStopped), 1);
        }
        return found;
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
