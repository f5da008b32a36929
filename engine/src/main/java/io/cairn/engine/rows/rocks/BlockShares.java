package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.rocks.SstRows.Row;
import java.util.List;
import java.util.zip.Deflater;

/**
 * Divides a compressed block among its rows. Neighbours can compress very differently, like the photo and the profile of
 * one user, so each row is weighted by what it adds to a compressed stream of the block.
 *
 * <p><i>Immutable.</i>
 */
final class BlockShares {
    /** A block that has shrunk by less is divided by the sizes of its rows. */
    private static final double MIN_RATIO = 1.25;

    /** So is one with shorter values, which would take long to compress one by one, and gain little. */
    private static final int MIN_MEAN_VALUE_BYTES = 64;

    /** The empty block with which the compressor ends its output for a row. */
    private static final int FLUSH_BYTES = 5;

    private BlockShares() {}

    /** Returns a positive weight for each row. */
    static long[] weights(List<Row> rows, double blockBytes) {
        long[] weights = rows.stream().mapToLong(Row::rawBytes).toArray();
        long rawBytes = rows.stream().mapToLong(Row::rawBytes).sum();
        long valueBytes = rows.stream().mapToLong(Row::valueBytes).sum();
        if (rows.size() < 2
                || rawBytes < MIN_RATIO * blockBytes
                || valueBytes < (long) MIN_MEAN_VALUE_BYTES * rows.size()) {
            return weights;
        }
        Deflater compressor = new Deflater(Deflater.BEST_SPEED, true);
        try {
            byte[] output = new byte[SstRows.PREFIX_BYTES];
            for (int i = 0; i < weights.length; i++) {
                Row row = rows.get(i);
                long bytes = compress(compressor, row.key(), Deflater.NO_FLUSH, output)
                        + compress(compressor, row.prefix(), Deflater.SYNC_FLUSH, output);
                long compressedPart = (long) row.key().length + Long.BYTES + row.prefix().length;
                weights[i] = Math.max(1, (bytes - FLUSH_BYTES) * row.rawBytes() / compressedPart);
            }
        } finally {
            compressor.end();
        }
        return weights;
    }

    private static long compress(Deflater compressor, byte[] input, int flush, byte[] output) {
        compressor.setInput(input);
        long bytes = 0;
        for (int length = output.length; length == output.length || !compressor.needsInput(); bytes += length) {
            length = compressor.deflate(output, 0, output.length, flush);
        }
        return bytes;
    }
}
