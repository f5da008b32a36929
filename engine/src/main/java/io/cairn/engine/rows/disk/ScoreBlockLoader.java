package io.cairn.engine.rows.disk;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.ReadPool;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.buffer.SortedRun;
import io.cairn.engine.rows.buffer.Table;
import io.cairn.engine.rows.rocks.CompressionStatistics;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads newly flushed blocks of {@link Family#SCORES} into the block cache, as long as that column family is small
 * enough to stay there.
 *
 * <p>The row cache keeps written keys and elements, but scores are read by cursors. After a flush, the cursors of a busy
 * sorted set would miss each new block once, and every miss sends a command to a disk thread and repeats its scan.
 *
 * <p><i>Thread-safe.</i>
 */
final class ScoreBlockLoader {
    private static final Logger LOG = LoggerFactory.getLogger(ScoreBlockLoader.class);

    /** A flush of fewer rows causes too few misses to matter. */
    static final int MIN_ROWS = 1 << 15;

    /** The divisor of the block cache size that limits the compressed size of the column family. */
    private static final int CACHE_SHARE = 8;

    /** The same for its uncompressed size, which is what the cache holds. */
    private static final int RAW_CACHE_SHARE = 2;

    private final RocksDatabase database;
    private final CompressionStatistics compression;
    private final ReadPool pool;
    private final AtomicBoolean isLoading = new AtomicBoolean();

    ScoreBlockLoader(RocksDatabase database, CompressionStatistics compression, ReadPool pool) {
        this.database = database;
        this.compression = compression;
        this.pool = pool;
    }

    /** Starts loading the blocks of a table that RocksDB has received, unless an earlier load is in progress. */
    void flushed(Table scores) {
        try {
            start(scores);
        } catch (RuntimeException | OutOfMemoryError e) { // the flush is durable, and must not fail for this
            LOG.debug("cannot load flushed blocks; commands read them on demand", e);
        }
    }

    private void start(Table scores) {
        RocksOptions options = database.tuning().options();
        if (scores.size() < MIN_ROWS
                || isLoading.get()
                || Math.max(scores.bytes(), database.bytes(Family.SCORES)) > options.blockCacheBytes() / CACHE_SHARE
                || database.fileBytes(Family.SCORES) * compression.expansion(Family.SCORES) * RAW_CACHE_SHARE
                        > options.blockCacheBytes()) {
            return;
        }
        List<byte[]> keys = sample(scores.sorted(List.of()), options.blockBytes() / 2);
        pool.threads().add(() -> load(keys), Math.max(1, pool.threads().limit())); // clients share the pool
    }

    /** Returns a key for each interval of bytes. A seek to a deleted key would have to skip tombstones. */
    private static List<byte[]> sample(SortedRun rows, int intervalBytes) {
        List<byte[]> keys = new ArrayList<>();
        long bytes = intervalBytes;
        for (rows.seekToFirst(); rows.valid(); rows.next()) {
            int valueBytes = rows.valueBytes();
            bytes += rows.keyBytes() + Math.max(0, valueBytes);
            if (bytes >= intervalBytes && valueBytes >= 0) {
                keys.add(rows.key());
                bytes = 0;
            }
        }
        return keys;
    }

    /** A seek also loads a block of each lower level, which a compaction may have rewritten. */
    private void load(List<byte[]> keys) {
        isLoading.set(true);
        try (RowCursor rows =
                database.cursor(Family.SCORES, new byte[0], null, ReadMode.DISK, RocksDatabase.SKIPPED_MAX)) {
            for (int i = 0; i < keys.size() && !pool.threads().isStopped(); i++) {
                rows.seek(keys.get(i));
            }
        } catch (StorageException | WouldBlockException e) {
            LOG.debug("stopped loading flushed blocks; a command that reads them reports any real error", e);
        } finally {
            isLoading.set(false);
        }
    }
}
