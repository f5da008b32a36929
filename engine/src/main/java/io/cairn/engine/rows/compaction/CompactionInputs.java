package io.cairn.engine.rows.compaction;

import io.cairn.engine.rows.rocks.LiveFile;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Predicts which files RocksDB reads to compact the keys between two inclusive bounds, where null means no bound. The
 * files of a column family are given by level, and below level 0 by key.
 *
 * <p><i>Immutable.</i>
 */
final class CompactionInputs {
    private CompactionInputs() {}

    /**
     * Returns about the files that the compaction reads. It merges the files of each level that are in the range with all
     * that they overlap in the next level. Files of level 0 that overlap are merged together.
     *
     * @param baseLevel the level into which level 0 is compacted, or -1 for a universal compaction, which ignores the range
     * @param maxCompactionBytes RocksDB's limit on how much a file that it writes may overlap in the next level
     */
    static List<LiveFile> expected(
            List<LiveFile> files,
            int baseLevel,
            long maxCompactionBytes,
            byte @Nullable [] from,
            byte @Nullable [] to) {
        if (baseLevel < 0) {
            return files;
        }
        List<LiveFile> inputs = new ArrayList<>();
        List<LiveFile> above = List.of();
        for (int level : files.stream().mapToInt(LiveFile::level).distinct().toArray()) {
            List<LiveFile> ofLevel =
                    files.stream().filter(file -> file.level() == level).toList();
            if (level == 0) {
                inputs.addAll(possible(ofLevel, from, to));
                continue;
            }
            // The level above may keep its files, or get new ones with the keys of any input so far.
            Set<LiveFile> read = new LinkedHashSet<>(touched(ofLevel, from, to, above));
            List<LiveFile> reached = touched(ofLevel, from, to, inputs);
            read.addAll(level > baseLevel ? near(reached, from, to, maxCompactionBytes) : reached);
            inputs.addAll(read);
            above = touched(ofLevel, from, to, List.of());
        }
        return inputs;
    }

    /** Returns all that the compaction can read: the files in the range, and those that overlaps connect to them. */
    static List<LiveFile> possible(List<LiveFile> files, byte @Nullable [] from, byte @Nullable [] to) {
        List<LiveFile> sorted = new ArrayList<>(files);
        sorted.sort(Comparator.comparing(LiveFile::firstKey, Arrays::compareUnsigned));
        List<LiveFile> connected = new ArrayList<>();
        for (int first = 0, end = 0; first < sorted.size(); first = end) {
            byte[] lastKey = sorted.get(first).lastKey();
            for (end++; end < sorted.size() && sorted.get(end).overlaps(null, lastKey); end++) {
                if (Arrays.compareUnsigned(sorted.get(end).lastKey(), lastKey) > 0) {
                    lastKey = sorted.get(end).lastKey();
                }
            }
            List<LiveFile> group = sorted.subList(first, end);
            if (group.stream().anyMatch(file -> file.overlaps(from, to))) {
                connected.addAll(group);
            }
        }
        return connected;
    }

    /** Returns the files of a level that overlap a range, and up to the given size of files on each side of it. */
    private static List<LiveFile> near(
            List<LiveFile> level, byte @Nullable [] from, byte @Nullable [] to, long maxBytes) {
        int first =
                (int) level.stream().filter(file -> !file.overlaps(from, null)).count();
        int end = (int) level.stream().filter(file -> file.overlaps(null, to)).count();
        for (long left = maxBytes; first > 0 && level.get(first - 1).bytes() <= left; first--) {
            left -= level.get(first - 1).bytes();
        }
        for (long left = maxBytes; end < level.size() && level.get(end).bytes() <= left; end++) {
            left -= level.get(end).bytes();
        }
        return level.subList(first, end);
    }

    private static List<LiveFile> touched(
            List<LiveFile> level, byte @Nullable [] from, byte @Nullable [] to, List<LiveFile> others) {
        return level.stream()
                .filter(file -> file.overlaps(from, to)
                        || others.stream().anyMatch(other -> file.overlaps(other.firstKey(), other.lastKey())))
                .toList();
    }
}
