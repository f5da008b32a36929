package io.cairn.engine.rows;

import java.util.Map;

/**
 * The bytes that a store's files need per byte of keys and values, once these are compacted.
 *
 * <p><i>Immutable.</i>
 *
 * @param families the ratio of each column family's SST files; 1 if it is absent
 * @param blobs the ratio of the blob files
 * @param files the number of files that the ratios were computed from
 * @param rawBytes the uncompressed size of all rows in those files, including replaced and deleted ones
 */
public record CompressionRatios(Map<Family, Double> families, double blobs, int files, long rawBytes) {
    /** The ratios of a store without files. */
    public static final CompressionRatios NONE = new CompressionRatios(Map.of(), 1, 0, 0);

    /** ROWS values of at least this length are stored in blob files instead of data blocks. */
    public static final int MIN_BLOB_BYTES = 256 << 10;

    /** The ratio of a column family. */
    public double of(Family family) {
        return families.getOrDefault(family, 1.0);
    }
}
