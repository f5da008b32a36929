package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Corruption;
import io.cairn.engine.rows.Family;
import java.util.EnumMap;
import java.util.Map;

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
    private final Map<Family, Double> cutoffs = new EnumMap<>(Family.class); // guarded by this
    private int forced; // guarded by this

    BlobCollection(RocksDatabase database) {
        this.database = database;
    }

    /** Begins or ends a period in which compactions collect any amount of garbage, from the next adjustment on. */
    synchronized void force(boolean begins) {
        forced += begins ? 1 : -1;
    }

    /** Enables or disables collection according to the garbage and the free space. A change writes an options file. */
    synchronized void adjust(long usableBytes) {
        database.work("read its options", db -> {
            for (Family family : Family.values()) {
                if (database.tuning().collectsBlobsOnDemand(family)) {
                    adjust(family, usableBytes);
                }
            }
        });
    }

    private void adjust(Family family, long usableBytes) {
        double before = cutoffs.getOrDefault(family, 0.0);
        double share = before > 0 ? RocksTuning.BLOB_GARBAGE_MAX : START_SHARE;
        long bytes = database.property(family, "rocksdb.live-blob-file-size");
        long garbage = database.blobGarbageBytes(family);
        boolean isDue = bytes > 0 && (forced > 0 || (garbage >= share * bytes && !mayHaveCorruptBlobs()));
        double cutoff = isDue ? cutoff(bytes - garbage, usableBytes) : 0;
        if (cutoff == before) {
            return;
        }
        database.work(
                "change the garbage collection of blob files",
                db -> db.setOptions(
                        database.handle(family),
                        FractionalOptions.change("blob_garbage_collection_age_cutoff", cutoff)));
        cutoffs.put(family, cutoff);
    }

    /** A compaction that relocates a corrupt blob stops all writes. */
    private boolean mayHaveCorruptBlobs() {
        return database.corruption().files().keySet().stream()
                .anyMatch(name -> name.endsWith(".blob") || name.equals(Corruption.UNKNOWN_FILE));
    }

    /**
     * The share of the blob files, oldest first, that a compaction may rewrite. It frees nothing before it ends, so their
     * live values must fit into half of the free space. The share is a power of two, so that it rarely changes.
     */
    static double cutoff(long liveBytes, long usableBytes) {
        double fitting = usableBytes / 2.0 / Math.max(1, liveBytes);
        return Math.scalb(1.0, Math.min(0, Math.getExponent(fitting)));
    }
}
