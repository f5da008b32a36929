package io.cairn.engine.rows.compaction;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.rocks.LiveFile;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.platform.Switch;
import java.util.ArrayList;
import java.util.List;

/**
 * Merges the small files in level 0 of META, EXPIRES and SYSTEM among themselves.
 *
 * <p>A memtable of long values has few heads and expiry entries. RocksDB compacts level 0 by the number of its files, so
 * it would rewrite the whole base level for a dozen tiny ones, and lookups would check them all meanwhile. Files of
 * similar size are therefore merged until they are as large as a memtable, or level 0 is worth its compaction. While that
 * compaction waits for a thread, further files are merged too, because their number would count as debt.
 *
 * <p><i>Thread-safe.</i>
 */
final class Level0Merger {
    private static final List<Family> FAMILIES = List.of(Family.META, Family.EXPIRES, Family.SYSTEM);
    private static final int MIN_FLUSHES = 3;

    /** Level 0 is worth its compaction once it has this part of the size of the base level. */
    private static final int BASE_PART = 3;

    /** RocksDB does not compact level 0 during a merge, which must therefore be short. */
    private static final long MAX_BYTES = 32 << 20;

    private final RocksDatabase database;
    private final CompactionSeries.Factory series;

    Level0Merger(RocksDatabase database, CompactionSeries.Factory series) {
        this.database = database;
        this.series = series;
    }

    /** Runs the merges that are due and fit into the given disk space, on the calling thread. */
    void runOnce(long spareBytes) {
        long maxBytes = Math.min(Math.min(MAX_BYTES, database.tuning().options().writeBufferBytes()), spareBytes / 2);
        for (Family family : FAMILIES) {
            database.whileOpen(() -> merge(family, maxBytes, spareBytes));
        }
    }

    private void merge(Family family, long maxBytes, long spareBytes) {
        int minFiles = MIN_FLUSHES * database.targets(family).filesPerFlush(); // those of one flush do not overlap
        if (database.compactsAutomatically(family) && database.level0Files(family) >= minFiles) {
            List<String> names = newestOfSimilarSize(candidates(family), maxBytes);
            if (names.size() >= minFiles) {
                series.begin(0, false, () -> false).rewrite(family, names, 0, false, spareBytes);
            }
        }
    }

    /** Returns the files that may be merged, newest first. */
    private List<LiveFile> candidates(Family family) {
        List<LiveFile> files = database.listFiles(family);
        int baseLevel = files.stream()
                .mapToInt(LiveFile::level)
                .filter(level -> level > 0)
                .findFirst()
                .orElse(-1);
        long baseBytes = files.stream()
                .filter(file -> file.level() == baseLevel)
                .mapToLong(LiveFile::bytes)
                .sum();
        List<LiveFile> waiting = files.stream()
                .takeWhile(file -> file.level() == 0 && !file.isBeingCompacted())
                .toList();
        boolean isWorthCompacting = baseBytes < Switch.LEVEL_0_MERGE_BASE_BYTES.value()
                || waiting.stream().mapToLong(LiveFile::bytes).sum() > baseBytes / BASE_PART;
        int keptFiles = isWorthCompacting ? database.targets(family).level0Files() : 0; // they trigger the compaction
        return waiting.subList(0, Math.max(0, waiting.size() - keptFiles));
    }

    /** Takes files as long as each is hardly larger than all newer ones together, so a row is rewritten only a few times. */
    private static List<String> newestOfSimilarSize(List<LiveFile> files, long maxBytes) {
        List<String> names = new ArrayList<>();
        long bytes = 0;
        for (LiveFile file : files) {
            if (bytes + file.bytes() > maxBytes || (bytes > 0 && file.bytes() > bytes + bytes / 4)) {
                break;
            }
            names.add(file.name());
            bytes += file.bytes();
        }
        return names;
    }
}
