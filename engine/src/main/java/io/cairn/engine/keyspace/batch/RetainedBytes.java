package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.LargeRows;
import org.jspecify.annotations.Nullable;

/**
 * The heap that a command leaves with its batch beyond what {@link ChangeBytes} counts: the commands that it logs, and the
 * rest of its large rows. While the command runs, that is either small or covered by its reservation. It adds up in a
 * unit of many commands, so it is counted after each of them.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
final class RetainedBytes {
    private long largeRowBytes;
    private long countedBytes; // what the command has counted by itself
    private boolean hasLargeRows;

    /** Notes a row that the command has set. */
    void add(byte @Nullable [] row) {
        long bytes = uncounted(row);
        largeRowBytes += bytes;
        hasLargeRows |= bytes > 0;
    }

    /** Notes that the command has replaced or deleted a row that the unit had set. */
    void remove(byte @Nullable [] row) {
        largeRowBytes -= uncounted(row);
    }

    private static long uncounted(byte @Nullable [] row) {
        return row == null ? 0 : Math.max(0, row.length - LargeRows.THRESHOLD_BYTES);
    }

    /** Returns whether the unit has set a large row. Otherwise {@link #remove} is unnecessary. */
    boolean hasLargeRows() {
        return hasLargeRows;
    }

    /** Notes that the command has counted this much of its arguments or large rows. */
    void counted(long bytes) {
        countedBytes += bytes;
    }

    /** Forgets the rows of the command, which a spill or a rollback has released. */
    void releaseRows() {
        largeRowBytes = 0;
    }

    /** Ends the command, and returns what is neither counted nor among the given reserved bytes. */
    long take(long effectBytes, long reservedBytes) {
        long coveredBytes = reservedBytes + countedBytes;
        long bytes =
                Math.max(0, effectBytes - ChangeBytes.KEY - coveredBytes) + Math.max(0, largeRowBytes - coveredBytes);
        largeRowBytes = 0;
        countedBytes = 0;
        return bytes;
    }

    /** Begins a unit. */
    void clear() {
        largeRowBytes = 0;
        countedBytes = 0;
        hasLargeRows = false;
    }
}
