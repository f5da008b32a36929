package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * What the files of one column family contain.
 *
 * <p><i>Immutable.</i>
 *
 * @param version identifies the set of files
 * @param rows the number of rows, including those that newer files have replaced or deleted
 * @param deletions the number of tombstones, including range tombstones
 */
public record FileCounts(long version, long sstBytes, long blobBytes, long rows, long deletions, long rangeDeletions) {
    /** The counts before the first reading. */
    public static final FileCounts UNKNOWN = new FileCounts(-1, 0, 0, 0, 0, 0);

    /** Returns the current counts. The properties of all files are read only if the files have changed. */
    public FileCounts updated(RocksDatabase database, Family family) {
        long current = database.property(family, "rocksdb.current-super-version-number");
        if (current == version) {
            return this;
        }
        Map<String, String> sums = new HashMap<>();
        database.work(
                "read its statistics",
                db -> sums.putAll(db.getMapProperty(database.handle(family), "rocksdb.aggregated-table-properties")));
        return new FileCounts(
                current,
                database.property(family, "rocksdb.live-sst-files-size"),
                database.property(family, "rocksdb.live-blob-file-size"),
                number(sums, "num_entries") - number(sums, "num_deletions"),
                number(sums, "num_deletions"),
                number(sums, "num_range_deletions"));
    }

    private static long number(Map<String, String> sums, String name) {
        return Long.parseLong(Objects.requireNonNull(sums.get(name), name));
    }
}
