package io.cairn.engine.rows;

/**
 * The {@linkplain DiskReads disk reads} that were made for one command, and the time for which it has waited for them.
 *
 * <p><i>Confined to the thread that currently runs or loads the command.</i>
 */
public final class DiskWait {
    private long reads;
    private long nanos;

    /** The number of disk reads. */
    public long reads() {
        return reads;
    }

    /** The time spent waiting. */
    public long nanos() {
        return nanos;
    }

    /** Adds reads and the wait for them. */
    public void add(long moreReads, long moreNanos) {
        reads += moreReads;
        nanos += moreNanos;
    }

    /** Runs work on this thread, and adds the disk reads that it performs or waits for. */
    public void measure(Runnable work) {
        DiskReads.OfThread thread = DiskReads.ofThread();
        long readsBefore = thread.waitedCount();
        long nanosBefore = thread.waitedNanos();
        try {
            work.run();
        } finally {
            add(thread.waitedCount() - readsBefore, thread.waitedNanos() - nanosBefore);
        }
    }
}
