package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import java.util.EnumSet;
import java.util.Set;
import org.rocksdb.MutableColumnFamilyOptions;

/**
 * Enables RocksDB's garbage collection of blob files only while they contain much garbage.
 *
 * <p>A blob file whose values are all dead is always deleted. Garbage collection also empties partly dead files, but it
 * selects them by age and not by their garbage, so every compaction rewrites live values too. Left enabled, it makes
 * the bytes written grow with the square of the data.
 *
 * <p>A column family for which the operator has configured an age cutoff is left alone.
 *
 * <p><i>Thread-safe.</i>
 */
final class BlobCollection {
    /** The share of garbage at which collection starts. It ends at {@link RocksTuning#BLOB_GARBAGE_MAX}. */
    private static final double START_SHARE = 1.0 / 3;

    private final RocksDatabase database;
    private final Set<Family> collecting = EnumSet.noneOf(Family.class); // guarded by this
    private int forced; // guarded by this

    BlobCollection(RocksDatabase database) {
        this.database = database;
    }

    /** Begins or ends a period in which compactions collect any amount of garbage, from the next adjustment on. */
    synchronized void force(boolean begins) {
        forced += begins ? 1 : -1;
    }

    /** Enables or disables collection according to the current garbage. A change writes an options file. */
    synchronized void adjust() {
        for (Family family : Family.values()) {
            if (database.tuning().collectsBlobsOnDemand(family)) {
                adjust(family);
            }
        }
    }

    private void adjust(Family family) {
        boolean isCollecting = collecting.contains(family);
        double share = isCollecting ? RocksTuning.BLOB_GARBAGE_MAX : START_SHARE;
        long bytes = database.property(family, "rocksdb.live-blob-file-size");
        long garbage = database.property(family, "rocksdb.live-blob-file-garbage-size");
        boolean isWanted = bytes > 0 && (forced > 0 || garbage >= share * bytes);
        if (isWanted == isCollecting) {
            return;
        }
        database.work(
                "change the garbage collection of blob files",
                db -> db.setOptions(
                        database.handle(family),
                        MutableColumnFamilyOptions.builder()
                                .setBlobGarbageCollectionAgeCutoff(isWanted ? 1 : 0)
                                .build()));
        if (isWanted) {
            collecting.add(family);
        } else {
            collecting.remove(family);
        }
    }
}
