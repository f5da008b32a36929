package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.rocks.RocksOptions;

/**
 * The rules for the size of the {@link KeyFilter}, and for when it is rebuilt. <i>Entries</i> are the keys that a filter has
 * received, including those that have been deleted since. A rebuild is due only after the entries or the keys have changed
 * by a constant factor, so scans cost a constant amount per write.
 *
 * <p>The filter takes 1.25 to 2.5 bytes per key and up to three eighths of the memory pool, which in a container of
 * 512 MB is enough for about 60,000,000 keys. Beyond that it becomes less selective, and is eventually turned off.
 *
 * <p><i>Immutable.</i>
 *
 * @param minBytes the size for an empty store, which has room for the keys of a flush
 * @param maxBytes the largest size, or 0 if the store has no filter
 */
record KeyFilterSizes(long minBytes, long maxBytes) {
    /** With this many bits per entry, 1 % of the absent keys pass the filter, and it grows if it can. */
    private static final int FULL_BITS = 10;

    /** No filter is built with fewer bits per key than this, at which 7 % pass. */
    private static final int MIN_BITS = 6;

    /** With this many bits per entry, about a quarter pass, and the row cache makes better use of the memory. */
    private static final int SATURATED_BITS = 4;

    /** A filter grows by this factor instead of doubling while it stays small, which saves most scans. */
    private static final int SMALL_GROWTH = 8;

    private static final long SMALL_BYTES_MAX = 64 << 20;
    private static final long MIN_ROW_CACHE_BYTES = 16 << 20;

    /** A hash selects one of at most this many blocks. */
    private static final long MAX_BLOCKS = 1L << 31;

    /** Returns the sizes for a filter that must fit into the given memory. */
    KeyFilterSizes within(long bytes) {
        return new KeyFilterSizes(minBytes, Math.min(maxBytes, bytes));
    }

    /** The filter takes its memory from the row cache, and leaves it an eighth of the pool beside a full block cache. */
    static KeyFilterSizes of(RocksOptions options) {
        long minBytes = options.writeBufferBytes() / 32;
        long besideCaches = options.pool().bytes() / 8 * 7 - options.blockCacheBytes();
        long maxBytes = Math.max(minBytes, Math.min(options.rowCacheBytes() / 8 * 3, besideCaches));
        return new KeyFilterSizes(minBytes, options.rowCacheBytes() < MIN_ROW_CACHE_BYTES ? 0 : maxBytes);
    }

    /** The size of the block cache varies from one start to the next, which must not cost a scan. */
    long maxLoadedBytes() {
        return maxBytes + maxBytes / 4;
    }

    /** Whether a filter for this many keys is worth building. */
    boolean fits(long keys) {
        return maxBytes > 0 && keys * MIN_BITS <= maxBytes * Byte.SIZE;
    }

    /** The size of a new filter, with room for further keys. */
    long bytesFor(long keys) {
        long full = keys * FULL_BITS / Byte.SIZE;
        long small = Math.min(SMALL_GROWTH * full, Math.min(SMALL_BYTES_MAX, maxBytes / 16));
        return limited(Math.max(2 * full, small));
    }

    /** The size of a new filter with little room for further keys, for a pool whose other members save more reads. */
    long tightBytesFor(long keys) {
        long full = keys * FULL_BITS / Byte.SIZE;
        return limited(full + full / 10);
    }

    /** Returns the nearest size that a filter can have. */
    long limited(long bytes) {
        return Math.min(MAX_BLOCKS, Math.min(maxBytes, Math.max(minBytes, bytes)) / BloomBits.BLOCK_BYTES)
                * BloomBits.BLOCK_BYTES;
    }

    /** Whether a filter is full and a new one would be clearly better, or whether a much smaller one would do. */
    boolean isRebuildDue(long bytes, long entries, long keys) {
        boolean isFull = entries * FULL_BITS > bytes * Byte.SIZE;
        boolean improves = bytesFor(keys) >= bytes + bytes / 4 || keys <= entries / 3 * 2;
        return fits(keys) && ((isFull && improves) || bytesFor(keys) <= bytes / 2);
    }

    static boolean isSaturated(long bytes, long entries) {
        return entries * SATURATED_BITS > bytes * Byte.SIZE;
    }

    /** The keys of a nearly empty filter are scanned in a moment, so it is not worth a sync in every flush. */
    boolean isWorthSaving(long entries) {
        return entries >= minBytes / 16;
    }
}
