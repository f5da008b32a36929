package io.cairn.engine.rows;

/**
 * A resource or condition that a command lacks. The command is rolled back and retried on a thread, or at a time, at
 * which the need can be met. {@link WouldBlockException} carries the need to the scheduler.
 *
 * <p><i>Immutable.</i>
 */
public interface Need {
    /** Requirements on where a command runs. */
    enum Place implements Need {
        /** A thread that may block on disk I/O and run for a long time. */
        DISK,
        /** A batch that holds the locks of all keys. Other batches may still read without locks. */
        ALL_KEYS,
        /** An exclusive batch, during which no other batch runs. */
        EXCLUSIVE
    }

    /** Other work must finish first. No thread is blocked while waiting. */
    @FunctionalInterface
    interface Until extends Need {
        /** Whether a retry is worthwhile now. May be called from any thread. */
        boolean isOver();
    }
}
