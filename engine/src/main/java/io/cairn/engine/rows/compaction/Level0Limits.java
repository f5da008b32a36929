package io.cairn.engine.rows.compaction;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.rocks.LevelTargets;
import io.cairn.engine.rows.rocks.RocksDatabase;
import java.util.Arrays;

/**
 * Makes RocksDB's limits on level 0 count flushes instead of files, by setting {@link LevelTargets#filesPerFlush} to the
 * average of the recent flushes. Otherwise divided flushes would cause more compactions and throttle writers earlier,
 * while a fixed factor would let the overlapping files of small flushes pile up.
 *
 * <p><i>Thread-safe.</i>
 */
final class Level0Limits {
    private static final int RECENT_FLUSHES = 12;

    private final RocksDatabase database;

    /** The files of the recent flushes by column family, newest first. Guarded by itself. */
    private final int[][] recent = new int[Family.values().length][RECENT_FLUSHES];

    Level0Limits(RocksDatabase database) {
        this.database = database;
        for (Family family : Family.values()) {
            Arrays.fill(recent[family.ordinal()], database.targets(family).filesPerFlush());
        }
    }

    /** Accounts for the rows of a column family in one flush. */
    void flushed(Family family, long bytes) {
        if (bytes > 0) {
            synchronized (recent) {
                int[] files = recent[family.ordinal()];
                System.arraycopy(files, 0, files, 1, RECENT_FLUSHES - 1);
                files[0] = database.tuning().options().flushParts(bytes);
            }
        }
    }

    /** Returns the given targets with limits that suit the recent flushes. */
    LevelTargets fit(Family family, LevelTargets current) {
        int wanted = averageFiles(family);
        if (wanted < current.filesPerFlush()) {
            // Limits below the files that level 0 has now would stall writers until its next compaction has ended.
            int needed = (int) Math.ceil((double) database.level0Files(family) / current.level0Flushes());
            wanted = Math.max(wanted, Math.min(needed, current.filesPerFlush()));
        }
        return current.withFilesPerFlush(wanted);
    }

    private int averageFiles(Family family) {
        synchronized (recent) {
            return Math.round((float) Arrays.stream(recent[family.ordinal()]).sum() / RECENT_FLUSHES);
        }
    }
}
