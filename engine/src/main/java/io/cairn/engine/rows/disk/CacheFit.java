package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.cache.CachedRows;
import io.cairn.engine.rows.rocks.CompressionStatistics;
import io.cairn.engine.rows.rocks.RocksDatabase;
import java.util.function.ToLongFunction;

/**
 * Estimates whether the live rows of a store fit into the row cache, which holds them uncompressed.
 *
 * <p>Files that overlap may hold further rows, or new versions of the same ones, so the files only give two bounds. The lower
 * bound applies until the cache fills up with live rows, and the upper one from then on, until everything fits.
 *
 * <p><i>Thread-safe.</i>
 */
final class CacheFit {
    /** What a cached row needs beyond its key and value. */
    private static final int ROW_OVERHEAD_BYTES = 48;

    private static final Family[] CACHED = {Family.META, Family.VALUES, Family.ROWS};

    private final RocksDatabase database;
    private final CompressionStatistics compression;
    private final CachedRows cache;
    private volatile boolean hasOverflowed;

    /** @param hasOverflowed whether the store has exceeded the cache before it was opened */
    CacheFit(RocksDatabase database, CompressionStatistics compression, CachedRows cache, boolean hasOverflowed) {
        this.database = database;
        this.compression = compression;
        this.cache = cache;
        this.hasOverflowed = hasOverflowed;
    }

    /** Whether all keys, values and elements fit. */
    boolean fitsCompletely() {
        if (cache.isNearlyFull()) {
            hasOverflowed = true;
        }
        boolean fits = fits(CACHED);
        if (fits) {
            hasOverflowed = false;
        }
        return fits;
    }

    /** Whether the rows of some column families fit together. The first test spares a large store reading its files. */
    boolean fits(Family... families) {
        return fitsBy(database::bytes, families) && fitsBy(this::rawBytes, families);
    }

    private long rawBytes(Family family) {
        long storedBytes = hasOverflowed ? database.fileBytes(family) : database.bytes(family);
        return (long) (storedBytes * compression.expansion(family));
    }

    private boolean fitsBy(ToLongFunction<Family> size, Family[] families) {
        long bytes = 0;
        for (Family family : families) {
            bytes += size.applyAsLong(family);
            bytes += family == Family.VALUES ? 0 : ROW_OVERHEAD_BYTES * database.estimatedRows(family);
        }
        return bytes <= cache.capacityBytes();
    }
}
