package io.cairn.engine.rows.compaction;

import io.cairn.engine.rows.Compactions;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ManualCompaction;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.buffer.WriteBuffer;
import io.cairn.engine.rows.rocks.CompactionPacer;
import io.cairn.engine.rows.rocks.LiveFile;
import io.cairn.engine.rows.rocks.RocksCompactions;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.rows.rocks.RocksWriter;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The entry point of all compactions that a store in service starts itself.
 *
 * <p><i>Thread-safe.</i>
 */
public final class StoreCompactions implements Compactions {
    /** A smaller dropped range is not worth a flush. */
    private static final long MIN_PURGED_BYTES = 8 << 20;

    private final RocksDatabase database;
    private final RocksWriter writer;
    private final RocksCompactions rocks;
    private final OptionTuner tuner;
    private final CompactionPacer pacer;
    private final WriteBuffer buffer;
    private final CompactionSeries.Factory series;
    private final BackgroundCompactor background;
    private final Level0Merger level0;

    public StoreCompactions(
            RocksDatabase database,
            RocksWriter writer,
            OptionTuner tuner,
            CompactionPacer pacer,
            WriteBuffer buffer,
            Path directory,
            RocksOptions options) {
        this.database = database;
        this.writer = writer;
        this.rocks = new RocksCompactions(database);
        this.tuner = tuner;
        this.pacer = pacer;
        this.buffer = buffer;
        this.series = (marginBytes, isPaced, isCancelled) -> new CompactionSeries(
                database,
                rocks,
                tuner,
                new InputVerifier(
                        directory,
                        database.corruption(),
                        isPaced ? pacer::verifiedBytesPerSecond : () -> Long.MAX_VALUE,
                        LockSupport::parkNanos),
                marginBytes,
                isCancelled);
        this.background = new BackgroundCompactor(database, rocks, series, pacer, buffer, directory, options);
        this.level0 = new Level0Merger(database, series);
    }

    @Override
    public void runBackground(long nowMillis, LongSupplier spareBytes) {
        background.runOnce(nowMillis, spareBytes);
    }

    @Override
    public void mergeLevel0(long spareBytes) {
        level0.runOnce(spareBytes);
    }

    /**
     * Deletes the SST files within the range, and compacts those that overlap it. File deletion takes effect immediately,
     * so the logical deletion is flushed first. Otherwise a crash could bring back a collection with missing rows, and
     * the WAL would be replayed on top of it.
     */
    @Override
    public void purge(Family family, byte[] from, byte[] to, long minBytes) {
        List<RowRange> dropped = new RowRange(family, from, to).withValues();
        if (minBytes < MIN_PURGED_BYTES
                && dropped.stream().mapToLong(writer::bytes).sum() < MIN_PURGED_BYTES) {
            return;
        }
        buffer.flush();
        CompactionSeries purges = series.begin(0, true, () -> false);
        for (RowRange range : dropped) {
            writer.deleteFiles(range);
            purges.compact(range.family(), from, to, false, true, CompactionSeries.ANY_SPACE);
        }
    }

    @Override
    public void compactUrgently() {
        try {
            buffer.flush();
            CompactionSeries urgent = series.begin(0, false, () -> false);
            urgent.collectBlobs();
            pacer.urgently(() -> Stream.of(Family.values()).forEach(family -> compactUpperLevels(family, urgent)));
        } catch (StorageException e) {
            if (!database.isClosed()) { // closing cancels the compaction
                throw e;
            }
        }
    }

    /** Beyond the keys of the upper levels nothing needs to be compacted, and therefore nothing needs to be verified. */
    private void compactUpperLevels(Family family, CompactionSeries urgent) {
        List<LiveFile> files = database.sstFiles(family);
        List<LiveFile> upper = files.stream()
                .filter(file -> file.level() == 0
                        || file.level() < files.get(files.size() - 1).level())
                .toList();
        if (!upper.isEmpty()) {
            byte[] from = upper.stream()
                    .map(LiveFile::firstKey)
                    .min(Arrays::compareUnsigned)
                    .orElseThrow();
            byte[] to = upper.stream()
                    .map(LiveFile::lastKey)
                    .max(Arrays::compareUnsigned)
                    .orElseThrow();
            urgent.compact(family, from, to, false, true, CompactionSeries.ANY_SPACE);
        }
    }

    @Override
    public ManualCompaction manual() {
        return background.manual();
    }

    @Override
    public void adjustOptions(long usableBytes, long spareBytes) {
        tuner.adjust(usableBytes, spareBytes);
    }

    /** Adds statistics under their INFO names. */
    public void stats(Map<String, Long> stats) {
        background.stats(stats);
    }

    /** Cancels the current and all future compactions of this class, because the store is about to be closed. */
    public void cancel() {
        pacer.lift();
        rocks.cancelAll();
    }
}
