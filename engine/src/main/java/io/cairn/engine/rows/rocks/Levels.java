package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.Family;
import java.util.List;

/**
 * The shape of one column family. Unlike the list of its files, it costs little however large the store is.
 *
 * <p><i>Immutable.</i>
 *
 * @param upperBytes the size of all levels above the last one that has files
 * @param largestBytes the size of the largest level, which under a fast load is not always the last one
 */
public record Levels(int level0Files, long upperBytes, long lastBytes, long largestBytes) {
    /** Parses a table with two header lines, and then the number, the files and the MiB of each level. */
    public static Levels of(RocksDatabase database, Family family) {
        List<String[]> levels = database.text(family, "rocksdb.levelstats")
                .lines()
                .skip(2)
                .map(line -> line.trim().split(" +"))
                .toList();
        long upperBytes = 0;
        long lastBytes = 0;
        long largestBytes = 0;
        for (String[] level : levels) {
            if (!level[1].equals("0")) {
                upperBytes += lastBytes;
                lastBytes = Long.parseLong(level[2]) << 20;
                largestBytes = Math.max(largestBytes, lastBytes);
            }
        }
        return new Levels(Integer.parseInt(levels.get(0)[1]), upperBytes, lastBytes, largestBytes);
    }
}
