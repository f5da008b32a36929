package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.rocksdb.TableProperties;

/**
 * The files of one column family at one time, and what they contain.
 *
 * <p><i>Immutable.</i>
 *
 * @param version identifies the set of files
 * @param files the SST files by level; those of level 0 from the newest to the oldest, and the others by key
 */
public record FamilyFiles(long version, long blobBytes, List<Sst> files) {
    /** The files before the first reading. */
    public static final FamilyFiles UNKNOWN = new FamilyFiles(-1, 0, List.of());

    /**
     * One SST file.
     *
     * @param firstKey like {@code lastKey}, only a bound if the keys are long
     * @param rows the number of rows, including those that newer files have replaced or deleted
     * @param deletions the number of tombstones, including range tombstones
     * @param rawBytes the size of the keys and values before compression
     * @param valueBytes the size of the values alone
     * @param dataBytes the size of the data blocks after compression
     * @param hasOldLayout whether its index and filter are not partitioned, as in the files of earlier releases. A
     *     flushed file counts only once it has left level 0, which pins them.
     */
    public record Sst(
            String name,
            int level,
            byte[] firstKey,
            byte[] lastKey,
            long bytes,
            long rows,
            long deletions,
            long rawBytes,
            long valueBytes,
            long dataBytes,
            boolean isLz4,
            boolean hasOldLayout) {
        /** Whether the file may have keys between two inclusive bounds. A null bound means no bound. */
        public boolean overlaps(byte @Nullable [] from, byte @Nullable [] to) {
            return (from == null || Arrays.compareUnsigned(lastKey, from) >= 0)
                    && (to == null || Arrays.compareUnsigned(firstKey, to) <= 0);
        }

        private static Sst of(LiveFile file, TableProperties table) {
            String compression = table.getCompressionName();
            // Only an ingested file has no column family of its own.
            boolean isFlushed = file.level() == 0 && table.getColumnFamilyId() == Integer.MAX_VALUE;
            return new Sst(
                    file.name(),
                    file.level(),
                    file.firstKey(),
                    file.lastKey(),
                    file.bytes(),
                    table.getNumEntries() - table.getNumDeletions(),
                    table.getNumDeletions(),
                    table.getRawKeySize() + table.getRawValueSize(),
                    table.getRawValueSize(),
                    table.getDataSize(),
                    // From format version 7, the name lists the numbers of the algorithms that the file uses.
                    compression.equals("LZ4") || compression.contains(";04;"),
                    !isFlushed && table.getIndexPartitions() == 0 && table.getNumDataBlocks() > 1);
        }
    }

    /** Returns the current files. Their properties are read only if the set of files has changed. */
    public FamilyFiles updated(RocksDatabase database, Family family) {
        long current = database.property(family, "rocksdb.current-super-version-number");
        if (current == version) {
            return this;
        }
        List<Sst> found = new ArrayList<>();
        database.work("list its files", db -> {
            // With the properties from before and after the listing, a concurrent compaction hides no files.
            Map<String, TableProperties> tables = new HashMap<>();
            db.getPropertiesOfAllTables(database.handle(family))
                    .forEach((path, table) -> tables.put(LiveFile.nameOf(path), table));
            List<LiveFile> listed = database.listFiles(family);
            if (!listed.stream().allMatch(file -> tables.containsKey(file.name()))) {
                db.getPropertiesOfAllTables(database.handle(family))
                        .forEach((path, table) -> tables.put(LiveFile.nameOf(path), table));
            }
            for (LiveFile file : listed) {
                TableProperties table = tables.get(file.name());
                if (table != null) { // otherwise the file existed only during the listing
                    found.add(Sst.of(file, table));
                }
            }
        });
        return new FamilyFiles(current, database.property(family, "rocksdb.live-blob-file-size"), List.copyOf(found));
    }

    /** Whether these are still the files of the column family. */
    boolean isCurrent(RocksDatabase database, Family family) {
        return version == database.property(family, "rocksdb.current-super-version-number");
    }

    /** Sums a quantity over all SST files. */
    public long sum(ToLongFunction<Sst> quantity) {
        return files.stream().mapToLong(quantity).sum();
    }

    /** Whether a file is in the deepest level that has files. Level 0 never counts as the last one. */
    public boolean isInLastLevel(Sst file) {
        return file.level > 0 && file.level == files.get(files.size() - 1).level;
    }

    /** The share of a quantity that is in the levels above the last one. */
    public double upperShare(ToLongFunction<Sst> quantity) {
        return (double) sum(file -> isInLastLevel(file) ? 0 : quantity.applyAsLong(file)) / Math.max(1, sum(quantity));
    }
}
