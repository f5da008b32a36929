package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.MutableColumnFamilyOptionsInterface;

/**
 * The size at which RocksDB compacts the top of a column family, and the limits that must grow with it.
 *
 * <p><i>Immutable.</i>
 *
 * @param configured the options of the column family, which have the lowest targets
 * @param baseBytes the size at which level 0 is compacted, and the lowest target size of the base level below it
 * @param filesPerFlush the factor for the limits on level 0 files. The files of one flush do not overlap, so a point
 *     read checks only one of them. A cursor still seeks in each.
 */
public record LevelTargets(ColumnFamilyOptions configured, long baseBytes, int filesPerFlush) {
    /** The only column family whose base size is raised. */
    public static final Family RAISED_FAMILY = Family.VALUES;

    /** The number of flushes that fill level 0 at most, while the base size is raised. */
    public static final int RAISED_FILES = 32;

    /** It may hold this many times as many if they are compressed. */
    public static final double COMPRESSED_FILES_FACTOR = 1.5;

    private static final int DATA_PART = 5;
    private static final int SPARE_PART = 8;

    /** Returns the targets as they are configured. */
    static LevelTargets of(ColumnFamilyOptions configured) {
        return new LevelTargets(configured, configured.maxBytesForLevelBase(), 1);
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
    public static LevelTargets fitting(
            ColumnFamilyOptions configured, long flushedBytes, long dataBytes, long spareBytes) {
        long bytes = Math.min(flushedBytes, Math.min(dataBytes / DATA_PART, spareBytes / SPARE_PART));
        return new LevelTargets(configured, Math.max(configured.maxBytesForLevelBase(), bytes), 1);
    }

    public LevelTargets withFilesPerFlush(int files) {
        return new LevelTargets(configured, baseBytes, files);
    }

    public boolean isRaised() {
        return baseBytes > configured.maxBytesForLevelBase();
    }

    /** The number of files that level 0 can have although compaction is not behind. */
    public int level0Files() {
        return files(level0Flushes());
    }

    /** The same in flushes. */
    public int level0Flushes() {
        if (!isRaised()) {
            return configured.level0FileNumCompactionTrigger();
        }
        boolean isCompressed = configured.compressionPerLevel().indexOf(CompressionType.LZ4_COMPRESSION) == 0;
        return isCompressed ? (int) (COMPRESSED_FILES_FACTOR * RAISED_FILES) : RAISED_FILES;
    }

    int slowdownFiles() {
        return files(configured.level0SlowdownWritesTrigger() + addedFlushes());
    }

    long softPendingBytes() {
        return scaled(configured.softPendingCompactionBytesLimit());
    }

    void applyTo(MutableColumnFamilyOptionsInterface<?> options) {
        options.setMaxBytesForLevelBase(baseBytes);
        // A raised level 0 is compacted by its size alone. Beyond this trigger, RocksDB would rewrite it into itself
        // while the base level is busy, and would prefer it to a base level that grows with each such compaction.
        options.setLevel0FileNumCompactionTrigger(isRaised() ? 2 * level0Files() : level0Files());
        options.setLevel0SlowdownWritesTrigger(slowdownFiles());
        options.setLevel0StopWritesTrigger(files(configured.level0StopWritesTrigger() + addedFlushes()));
        options.setSoftPendingCompactionBytesLimit(softPendingBytes());
        options.setHardPendingCompactionBytesLimit(scaled(configured.hardPendingCompactionBytesLimit()));
    }

    private int addedFlushes() {
        return level0Flushes() - configured.level0FileNumCompactionTrigger();
    }

    private int files(int flushes) {
        return (int) Math.min(Integer.MAX_VALUE, (long) flushes * filesPerFlush);
    }

    /** The bytes pending compaction include moving a full level 0 through all levels, so they grow with its size. */
    private long scaled(long pendingBytes) {
        return isRaised()
                ? (long) ((double) pendingBytes * baseBytes / configured.maxBytesForLevelBase())
                : pendingBytes;
    }
}
