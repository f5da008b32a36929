package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.buffer.SortedRun;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Factory;

/**
 * Predicts from consecutive rows whether LZ4 would shrink their block. RocksDB stores a block uncompressed unless it
 * shrinks by an eighth, but finds that out by compressing it, which takes a fifth of the time to write a file.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class CompressionSample {
    private static final int SAMPLES_PER_RUN = 16;

    /** Keys are not sampled. They are assumed to compress if they make up more than one part in this many. */
    private static final int KEYS_SHARE = 4;

    /** The Java implementation, because the samples are too small to justify loading a native library. */
    private static final LZ4Compressor LZ4 = LZ4Factory.safeInstance().fastCompressor();

    private final byte[] rows;
    private int rowBytes;
    private long keyBytes;

    CompressionSample(int blockBytes) {
        this.rows = new byte[blockBytes];
    }

    /** Whether any of several samples, spread evenly over the rows, shrinks. */
    public static boolean shrinks(SortedRun rows, int blockBytes) {
        for (int i = 0; i < SAMPLES_PER_RUN; i++) {
            CompressionSample sample = new CompressionSample(blockBytes);
            for (rows.seekToIndex((int) ((long) rows.size() * i / SAMPLES_PER_RUN));
                    rows.valid() && !sample.isFull();
                    rows.next()) {
                sample.add(rows.keyBytes(), rows.value());
            }
            if (sample.shrinks()) {
                return true;
            }
        }
        return false;
    }

    boolean isFull() {
        return rowBytes == rows.length || keyBytes >= rows.length;
    }

    /** Adds as much of a row as fits. */
    void add(int keyLength, byte[] row) {
        int length = Math.min(row.length, rows.length - rowBytes);
        System.arraycopy(row, 0, rows, rowBytes, length);
        rowBytes += length;
        keyBytes += keyLength;
    }

    boolean shrinks() {
        if (keyBytes * KEYS_SHARE > keyBytes + rowBytes) {
            return true;
        }
        return LZ4.compress(rows, 0, rowBytes, new byte[LZ4.maxCompressedLength(rowBytes)], 0) < rowBytes / 8 * 7;
    }
}
