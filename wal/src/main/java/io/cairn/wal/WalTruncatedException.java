package io.cairn.wal;

import java.io.IOException;

/**
 * Thrown when a requested position has already been deleted from the WAL.
 *
 * <p><i>Immutable.</i>
 */
public final class WalTruncatedException extends IOException {
    private static final long serialVersionUID = 1L;

    private final long requested;
    private final long start;

    /**
     * Creates an exception that names both positions.
     *
     * @param requested the requested position
     * @param start the oldest retained position
     */
    public WalTruncatedException(long requested, long start) {
        super("Position " + requested + " is no longer in the WAL, which starts at " + start);
        this.requested = requested;
        this.start = start;
    }

    /** The requested position. */
    public long requested() {
        return requested;
    }

    /** The oldest retained position at the time of the request. */
    public long start() {
        return start;
    }
}
