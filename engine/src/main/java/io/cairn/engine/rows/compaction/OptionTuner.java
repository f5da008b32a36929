package io.cairn.engine.rows.compaction;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.buffer.Memtable;
import io.cairn.engine.rows.rocks.LevelTargets;
import io.cairn.engine.rows.rocks.MutableOptions;
import io.cairn.engine.rows.rocks.RocksDatabase;
import io.cairn.engine.rows.rocks.RocksTuning;
import io.cairn.engine.rows.rocks.SstIngester;
import io.cairn.platform.time.Stopwatch;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Changes the options of the column families while a store is in service. It chooses the sizes of files and compactions
 * itself, and has the {@link LevelSizer}, the {@link Level0Limits}, the {@link BlobCollection} and the
 * {@link ValueCompression} choose the others.
 *
 * <p>Each change makes RocksDB write an options file, so small changes are ignored, and none is made on a full disk.
 *
 * <p><i>Thread-safe.</i>
 */
public final class OptionTuner {
    /** The free space that an options file needs. */
    private static final long OPTIONS_BYTES = 1 << 20;

    private static final long MIN_COMPACTION_BYTES = 16 << 20;
    private static final long MIN_FILE_BYTES = 8 << 20;
    private static final int MIN_FILES = 64;

    private final RocksDatabase database;
    private final LongSupplier freeBytes;
    private final List<MutableOptions> configured; // by column family
    private final LevelSizer levels;
    private final Level0Limits level0;
    private final BlobCollection blobs;
    private final ValueCompression compression;
    private long compactionBytes = Long.MAX_VALUE; // guarded by this

    /** Creates the tuner of a database that has just been opened, on a disk whose free space {@code freeBytes} reads. */
    public OptionTuner(RocksDatabase database, LongSupplier freeBytes) {
        this(database, freeBytes, new LevelSizer(database, Stopwatch::nanos), new Level0Limits(database));
    }

    OptionTuner(RocksDatabase database, LongSupplier freeBytes, LevelSizer levels, Level0Limits level0) {
        this.database = database;
        this.freeBytes = freeBytes;
        this.configured = Stream.of(Family.values()).map(database::options).toList();
        this.levels = levels;
        this.level0 = level0;
        this.blobs = new BlobCollection(database);
        this.compression = new ValueCompression(database);
    }

    /** Accounts for a memtable that RocksDB has received, and for the {@link SstIngester#valueCompression}. */
    public void flushed(Memtable memtable, double valueCompression) {
        for (Family family : Family.values()) {
            level0.flushed(family, memtable.table(family).bytes());
        }
        compression.flushed(memtable);
        // Level 0 keeps its size in bytes, unless that would take too many compressed files.
        double excess = database.tuning().compressesTop(LevelTargets.RAISED_FAMILY)
                ? Math.max(1, valueCompression / LevelTargets.COMPRESSED_FILES_FACTOR)
                : 1;
        levels.flushed((long) (memtable.table(LevelTargets.RAISED_FAMILY).bytes() / excess));
    }

    /** Implements {@link io.cairn.engine.rows.Compactions#adjustOptions}. */
    synchronized void adjust(long usableBytes, long spareBytes) {
        if (usableBytes < OPTIONS_BYTES) {
            return;
        }
        limitCompactions(usableBytes);
        for (Family family : Family.values()) {
            database.whileOpen(() -> {
                MutableOptions current = database.options(family);
                MutableOptions start = configured.get(family.ordinal());
                boolean fitsFiles = start.fileBytes() == RocksTuning.FILE_BYTES; // otherwise the operator has chosen it
                long sstBytes = database.fileBytes(family) - database.blobBytes(family);
                database.setOptions(
                        family,
                        new MutableOptions(
                                level0.fit(family, levels.fit(family, current.targets(), spareBytes)),
                                fitsFiles ? fileBytes(sstBytes, current.fileBytes()) : current.fileBytes(),
                                Math.min(compactionBytes, start.compactionBytes()),
                                blobs.cutoff(family, current.blobCutoff(), usableBytes),
                                compression.isWanted(family, current.isCompressed())));
            });
        }
    }

    /**
     * Limits the size of one compaction to what fits on the disk. Input files are deleted only after the output is
     * complete, and without a limit a few scattered deletions could make RocksDB rewrite everything at once.
     */
    private void limitCompactions(long usableBytes) {
        long fitting = Math.max(MIN_COMPACTION_BYTES, Long.highestOneBit(usableBytes / 4));
        if (fitting < compactionBytes || fitting / 2 > compactionBytes) {
            compactionBytes = fitting;
        }
    }

    /**
     * Makes compactions write smaller files while a column family has a few gigabytes or less. A compaction rewrites
     * about ten files and keeps them until it ends, which must be a small part of the whole.
     */
    static long fileBytes(long sstBytes, long currentBytes) {
        long fitting = Math.max(MIN_FILE_BYTES, Long.highestOneBit(sstBytes / MIN_FILES));
        return sstBytes < RocksTuning.FILE_BYTES ? currentBytes : Math.min(RocksTuning.FILE_BYTES, fitting);
    }

    /** Runs a compaction that collects any amount of garbage in blob files, as far as the given disk space allows. */
    void collectingBlobs(Family family, long spareBytes, Runnable compaction) {
        BlobCollection.Demand demand = new BlobCollection.Demand(family, spareBytes);
        blobs.begin(demand);
        try {
            adjustBlobCollection(family);
            compaction.run();
        } finally {
            blobs.end(demand);
        }
        adjustBlobCollection(family);
    }

    /** Starts or ends the garbage collection of blob files before the next compaction, instead of within a second. */
    synchronized void adjustBlobCollection(Family family) {
        long usableBytes = freeBytes.getAsLong();
        if (usableBytes >= OPTIONS_BYTES) {
            MutableOptions current = database.options(family);
            database.whileOpen(() -> database.setOptions(
                    family, current.withBlobCutoff(blobs.cutoff(family, current.blobCutoff(), usableBytes))));
        }
    }
}
