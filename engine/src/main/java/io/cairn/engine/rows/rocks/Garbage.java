package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.RowRange;
import org.jspecify.annotations.Nullable;

/**
 * An estimate of the disk space that a compaction would free in one SST file, and in the blobs to which it refers.
 *
 * <p><i>Immutable.</i>
 *
 * @param bytes the size of the tombstones, and of the rows that have been deleted or replaced
 * @param shrunkBytes the part of it that the newer rows do not take up again
 * @param range the range of the sampled rows that are garbage, or null if there are none
 * @param reads the number of rows that were read for the estimate
 */
public record Garbage(
        long bytes, long shrunkBytes, @Nullable RowRange range, int reads) {
    /** The estimate for a file that needs no sample. */
    public static final Garbage NONE = new Garbage(0, 0, null, 0);
}
