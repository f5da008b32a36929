package io.cairn.engine.rows;

import io.cairn.platform.threads.RunQueue;
import org.jspecify.annotations.Nullable;

/**
 * Reports the asynchronous reads of one thread to {@link DiskReads}.
 *
 * <p>A busy thread notices late that a read has ended, which says nothing about the disk. A sample of the latency
 * therefore ends when its read was last known to be pending.
 *
 * <p><i>Confined to that thread.</i>
 */
public final class QueuedReads {
    private final DiskReads all;
    private final ReadFaults.Reader watch = ReadFaults.Reader.asynchronous();
    private int pending;
    private @Nullable Object sample;
    private long sampleBegunNanos;
    private long samplePendingNanos;
    private long queuedNanos; // for a core, when the sample began

    /** Creates the measurements of the calling thread. */
    public QueuedReads(DiskReads all) {
        this.all = all;
    }

    /** Begins a read. */
    public void begin(long nowNanos) {
        if (pending++ == 0) {
            oldestBeganAt(nowNanos);
        }
        all.beginQueued();
    }

    /** Tells which read has waited longest. It hangs if it does not return, even while others do. */
    public void oldestBeganAt(long begunNanos) {
        watch.begin(all.faults(), begunNanos);
    }

    /** Offers a read that is about to be submitted as a sample of the latency. */
    public void submitting(Object read, long nowNanos) {
        if (sample == null && all.claimSample(nowNanos)) {
            sample = read;
            sampleBegunNanos = nowNanos;
            samplePendingNanos = nowNanos;
            queuedNanos = RunQueue.waitedNanos();
        }
    }

    /** Records that the reads that have not {@linkplain #end ended} were still pending at this time. */
    public void pendingAt(long nanos) {
        samplePendingNanos = nanos;
    }

    /** Ends a read, whether or not it has succeeded. */
    public void end(Object read, long begunNanos, long nowNanos) {
        all.endQueued(begunNanos, nowNanos);
        if (--pending == 0) {
            watch.end();
        }
        if (read.equals(sample)) {
            sample = null;
            long tookNanos = samplePendingNanos - sampleBegunNanos - (RunQueue.waitedNanos() - queuedNanos);
            all.sample(Math.max(DiskReads.MIN_DISK_NANOS, tookNanos));
        }
    }
}
