package io.cairn.engine.rows;

import java.util.Arrays;

/**
 * What the threads of a {@link ScanPool} can afford to read at once.
 *
 * <p><i>Immutable.</i>
 */
public final class ScanLimit {
    private final int threads;
    private final long[] excluded;

    /** @param excluded the versions whose rows the threads must leave to the scan itself, in ascending order */
    public ScanLimit(int threads, long... excluded) {
        this.threads = threads;
        this.excluded = excluded.clone();
    }

    public int threads() {
        return threads;
    }

    /** Returns the first excluded version that is not below the given one, or {@link Long#MAX_VALUE}. */
    public long nextExcluded(long version) {
        int found = Arrays.binarySearch(excluded, version);
        int next = found < 0 ? -found - 1 : found;
        return next < excluded.length ? excluded[next] : Long.MAX_VALUE;
    }
}
