package io.cairn.engine.keyspace.state;

import io.cairn.engine.rows.CompressionRatios;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ScoreKeys;
import io.cairn.engine.rows.SplitRow;
import org.jspecify.annotations.Nullable;

/**
 * A sum of the uncompressed sizes of rows, by column family. The size of a row is what RocksDB's table properties count
 * for it, and depends only on the row, so that a deletion subtracts exactly what the insertion added.
 *
 * <p><i>Confined to one thread at a time.</i>
 */
public final class RowSizes {
    private static final Family[] FAMILIES = Family.values();

    /** The sequence number and the type, which RocksDB appends to every key. */
    private static final int KEY_SUFFIX_BYTES = 8;

    private static final int MIN_HEADER_BYTES = 2;
    private static final int HEAD_LENGTH_BYTES = 3;

    private final long[] bytes = new long[FAMILIES.length];
    private long blobBytes;

    /** Creates a sum of 0. */
    public RowSizes() {}

    /**
     * Adds the meta row, the value row and the expiry index entries of a key.
     *
     * @param sign 1 to add and -1 to subtract
     * @param row the complete meta row or its head, or null if the key does not exist
     */
    public void addKey(int sign, int nameBytes, byte @Nullable [] row) {
        if (row == null) {
            return;
        }
        long keyBytes = (long) MetaKey.NAMESPACE_BYTES + nameBytes + KEY_SUFFIX_BYTES;
        int headerBytes = SplitRow.headerBytes(row);
        if (SplitRow.hasValueRow(row)) {
            bytes[Family.META.ordinal()] += sign * (keyBytes + headerBytes + HEAD_LENGTH_BYTES);
            bytes[Family.VALUES.ordinal()] += sign * (keyBytes + headerBytes + SplitRow.payloadBytes(row));
        } else {
            bytes[Family.META.ordinal()] += sign * (keyBytes + row.length);
        }
        long expiryTimes = ((long) headerBytes - MIN_HEADER_BYTES) / Long.BYTES;
        bytes[Family.EXPIRES.ordinal()] += sign * expiryTimes * (keyBytes + Long.BYTES);
    }

    /**
     * Adds a row of ROWS or SCORES.
     *
     * @param sign 1 to add and -1 to subtract
     * @param valueBytes the length of the value, or -1 if the row does not exist
     */
    public void addRow(int sign, Family family, byte[] key, int valueBytes) {
        if (valueBytes < 0) {
            return;
        }
        bytes[family.ordinal()] += sign * (key.length + (long) KEY_SUFFIX_BYTES);
        if (family == Family.ROWS && valueBytes >= CompressionRatios.MIN_BLOB_BYTES) {
            blobBytes += sign * (long) valueBytes;
        } else if (countsValue(family, key)) {
            bytes[family.ordinal()] += sign * (long) valueBytes;
        }
    }

    /** The values in SCORES are empty or short, except for index nodes. Ignoring them saves a read per deletion. */
    public static boolean countsValue(Family family, byte[] key) {
        return family == Family.ROWS || ScoreKeys.isIndexNode(key);
    }

    /** Adds another sum. */
    public void add(RowSizes other) {
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] += other.bytes[i];
        }
        blobBytes += other.blobBytes;
    }

    /** The size that the rows have in files with the given compression. */
    public long storedBytes(CompressionRatios ratios) {
        double sum = blobBytes * ratios.blobs();
        for (Family family : FAMILIES) {
            sum += bytes[family.ordinal()] * ratios.of(family);
        }
        return Math.round(sum);
    }
}
