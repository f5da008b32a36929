package io.cairn.engine.rows.cold;

/**
 * Notices that Linux serves the reads of a {@link PointReader} through the page cache although they ask for direct I/O, as
 * for the compressed extents of btrfs. A submission then waits for each read in turn, so a thread has only one in flight,
 * and RocksDB's many threads are far faster.
 *
 * <p>The sign is a submission in which the thread has slept, and whose last read has ended when it returns. Neither
 * suffices alone: a thread also sleeps when the queue of the disk is full, and reads also end while it is preempted.
 *
 * <p><i>Guarded by its monitor.</i>
 */
final class BlockingSubmissions {
    /** Reads count as synchronous only after this many blocking submissions and {@link #MIN_SLEEPS} sleeps, which rules out coincidences. */
    private static final int MIN_BLOCKING = 3;

    private static final int MIN_SLEEPS = 32;

    /** The counts are reset after this many submissions that have not blocked. */
    private static final int WINDOW = 32;

    private long blocking;
    private long sleeps;
    private long others;

    /** Records a submission, in which the thread has slept the given number of times. */
    synchronized void sample(long slept, boolean hasLastReadEnded) {
        if (slept > 0 && hasLastReadEnded) {
            blocking++;
            sleeps += slept;
        } else {
            others++;
        }
    }

    /** Whether at least a third of the recent submissions have blocked. Call it about once per second. */
    synchronized boolean prevail() {
        boolean prevail = blocking >= MIN_BLOCKING && sleeps >= MIN_SLEEPS && 2 * blocking >= others;
        if (others >= WINDOW) {
            blocking = 0;
            sleeps = 0;
            others = 0;
        }
        return prevail;
    }
}
