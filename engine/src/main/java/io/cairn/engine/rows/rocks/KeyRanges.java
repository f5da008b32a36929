package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Range;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;

/**
 * Measures key ranges of the SST files by RocksDB's indexes, and divides them for parallel scans. The boundaries of the
 * files would not do for that, because each file of level 0 spans all keys.
 *
 * <p><i>Thread-safe.</i>
 */
public final class KeyRanges {
    /** Keys are compared as numbers of this many bytes, so those with a longer common prefix stay in one part. */
    private static final int KEY_BYTES = 64;

    private static final long MIN_PART_BYTES = 1 << 20;

    /** A boundary may miss its place by this fraction of a part. */
    private static final int TOLERANCE = 16;

    private KeyRanges() {}

    /** The approximate size of a range in SST files, excluding blob files. */
    static long bytes(RocksDatabase database, Family family, byte[] from, byte[] to) {
        long[] bytes = new long[1];
        database.work("read its statistics", db -> {
            try (Slice first = new Slice(from);
                    Slice end = new Slice(to)) {
                List<Range> range = List.of(new Range(first, end));
                bytes[0] =
                        db.getApproximateSizes(database.handle(family), range, SizeApproximationFlag.INCLUDE_FILES)[0];
            }
        });
        return bytes[0];
    }

    /**
     * Returns fewer than {@code maxParts} ascending keys within a range, which divide it into parts of about the same
     * size. They are found by binary search. The bounds must be shorter than {@link #KEY_BYTES}.
     */
    public static List<byte[]> boundaries(
            RocksDatabase database, Family family, byte[] from, byte @Nullable [] to, int maxParts) {
        byte[] end = to == null ? new byte[] {-1, -1, -1, -1, -1, -1, -1, -1} : to;
        long totalBytes = bytes(database, family, from, end);
        int parts = (int) Math.min(maxParts, totalBytes / MIN_PART_BYTES);
        List<byte[]> boundaries = new ArrayList<>();
        BigInteger low = number(from);
        for (int part = 1; part < parts; part++) {
            for (BigInteger high = number(end); high.subtract(low).compareTo(BigInteger.ONE) > 0; ) {
                BigInteger middle = low.add(high).shiftRight(1);
                long excessBytes = bytes(database, family, from, key(middle)) - totalBytes * part / parts;
                boolean isClose = Math.abs(excessBytes) <= totalBytes / parts / TOLERANCE;
                if (excessBytes < 0 || isClose) {
                    low = middle;
                } else {
                    high = middle;
                }
                if (isClose) {
                    boundaries.add(key(middle));
                    break;
                }
            }
        }
        return boundaries;
    }

    private static BigInteger number(byte[] key) {
        return new BigInteger(1, Arrays.copyOf(key, KEY_BYTES));
    }

    private static byte[] key(BigInteger number) {
        byte[] withLeadingOne = number.setBit(KEY_BYTES * Byte.SIZE).toByteArray();
        return Arrays.copyOfRange(withLeadingOne, 1, withLeadingOne.length);
    }
}
