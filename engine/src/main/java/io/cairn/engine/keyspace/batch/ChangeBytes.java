package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.LargeRows;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap that an uncommitted change holds. A large value counts only in part, because the command that
 * supplies it has already reserved it.
 *
 * <p><i>Immutable.</i>
 */
final class ChangeBytes {
    /** The overhead of an in-place edit: the edit and its undo record. */
    static final int EDIT = 40;

    /** The additional overhead of a changed key, which usually includes a command to log. */
    static final int KEY = 255;

    /** What a key holds after a spill, apart from its rows. */
    static final int SPILLED_KEY = 120;

    /** The overhead of an argument that is retained until its command is logged. */
    static final int ARGUMENT = 24;

    /** The overhead of one change: the new value, its undo record and its table entries. */
    static final int CHANGE = 105;

    private ChangeBytes() {}

    static long ofRow(byte[] key, byte[] row) {
        return of(key.length + (long) row.length);
    }

    static long ofKey(byte[] key, byte @Nullable [] row) {
        return of(KEY + key.length + (row == null ? 0L : row.length));
    }

    private static long of(long bytes) {
        return CHANGE + Math.min(bytes, LargeRows.THRESHOLD_BYTES);
    }
}
