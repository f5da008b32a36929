package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.MutableColumnFamilyOptionsInterface;

/**
 * The size at which RocksDB compacts the top of a column family, and the limits that must grow with it.
 *
 * <p><i>Immutable.</i>
 *
 * @param configured the options of the column family, which have the lowest targets
 * @param baseBytes the size at which level 0 is compacted, and the lowest target size of the base level below it
 */
record LevelTargets(ColumnFamilyOptions configured, long baseBytes) {
    /** The only column family whose targets are raised. */
    static final Family RAISED_FAMILY = Family.VALUES;

    /** The number of flushes that fill level 0 at most, while the base size is raised. */
    static final int RAISED_FILES = 32;

    private static final int DATA_PART = 5;
    private static final int SPARE_PART = 8;

    /** Returns the targets as they are configured. */
    static LevelTargets of(ColumnFamilyOptions configured) {
        return new LevelTargets(configured, configured.maxBytesForLevelBase());
    }

    /**
     * Returns targets whose base size is the smallest of these, but at least the configured one:
     *
     * <ul>
     *   <li>The recent flushes, which bounds the files that a read checks. A store with few writes keeps few.
     *   <li>A fifth of the data. Level 0, the base level and the output of their compaction then stay below 1.5 times
     *       the data, also while compaction is behind.
     *   <li>An eighth of the spare disk space, because RocksDB cannot split the compaction of level 0 to make it fit.
     * </ul>
     */
    static LevelTargets fitting(ColumnFamilyOptions configured, long flushedBytes, long dataBytes, long spareBytes) {
        long bytes = Math.min(flushedBytes, Math.min(dataBytes / DATA_PART, spareBytes / SPARE_PART));
        return new LevelTargets(configured, Math.max(configured.maxBytesForLevelBase(), bytes));
    }

    boolean isRaised() {
        return baseBytes > configured.maxBytesForLevelBase();
    }

    /** The number of files that level 0 can have although compaction is not behind. */
    int level0Files() {
        return isRaised() ? RAISED_FILES : configured.level0FileNumCompactionTrigger();
    }

    int slowdownFiles() {
        return configured.level0SlowdownWritesTrigger() + addedFiles();
    }

    long softPendingBytes() {
        return scaled(configured.softPendingCompactionBytesLimit());
    }

    void applyTo(MutableColumnFamilyOptionsInterface<?> options) {
        options.setMaxBytesForLevelBase(baseBytes);
        // A raised level 0 is compacted by its size alone. Beyond this trigger, RocksDB would rewrite it into itself
        // while the base level is busy, and would prefer it to a base level that grows with each such compaction.
        options.setLevel0FileNumCompactionTrigger(isRaised() ? 2 * RAISED_FILES : level0Files());
        options.setLevel0SlowdownWritesTrigger(slowdownFiles());
        options.setLevel0StopWritesTrigger(configured.level0StopWritesTrigger() + addedFiles());
        options.setSoftPendingCompactionBytesLimit(softPendingBytes());
        options.setHardPendingCompactionBytesLimit(scaled(configured.hardPendingCompactionBytesLimit()));
    }

    private int addedFiles() {
        return level0Files() - configured.level0FileNumCompactionTrigger();
    }

    /** The bytes pending compaction include moving a full level 0 through all levels, so they grow with its size. */
    private long scaled(long pendingBytes) {
        return isRaised()
                ? (long) ((double) pendingBytes * baseBytes / configured.maxBytesForLevelBase())
                : pendingBytes;
    }
}
