package io.cairn.engine.rows;

import java.util.List;

/**
 * A sample of the rows in the files of a store, drawn in proportion to the disk space that they take.
 *
 * <p><i>Immutable.</i>
 *
 * @param rows the sampled rows that are current
 * @param garbageBytes an estimate of the space of tombstones, and of rows that have been deleted or replaced
 * @param skippedBytes the size of the files that have an old layout, or that a compaction has deleted meanwhile
 */
public record FileSample(List<Row> rows, double garbageBytes, double skippedBytes) {
    /** The longest {@link Row#header}, which is enough for the header of a meta row. */
    public static final int HEADER_BYTES = SplitRow.HEAD_MAX_BYTES;

    /**
     * A sampled row.
     *
     * @param header the first bytes of its value
     * @param draws how often it was drawn
     * @param bytes the disk space that it represents
     * @param count the number of rows that it represents
     */
    public record Row(Family family, byte[] key, byte[] header, int draws, double bytes, double count) {}
}
