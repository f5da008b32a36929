package io.cairn.engine.rows.rocks;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rocksdb.SstFileMetaData;

/**
 * Determines which files a manual compaction may read: those in its range, and all that are connected to them by
 * overlapping key ranges.
 *
 * <p><i>Immutable.</i>
 */
final class CompactionReach {
    private CompactionReach() {}

    /** Returns whether the compaction of a range may read one of the named files. A null bound means no bound. */
    static boolean includes(
            Set<String> names, List<SstFileMetaData> all, byte @Nullable [] from, byte @Nullable [] to) {
        List<SstFileMetaData> files = new ArrayList<>(all);
        files.sort(Comparator.comparing(SstFileMetaData::smallestKey, Arrays::compareUnsigned));
        byte[] groupEnd = new byte[0];
        boolean isInRange = false;
        boolean isNamed = false;
        for (SstFileMetaData file : files) {
            if (Arrays.compareUnsigned(file.smallestKey(), groupEnd) > 0) {
                isInRange = false;
                isNamed = false;
            }
            if (Arrays.compareUnsigned(file.largestKey(), groupEnd) > 0) {
                groupEnd = file.largestKey();
            }
            isInRange |= (from == null || Arrays.compareUnsigned(file.largestKey(), from) >= 0)
                    && (to == null || Arrays.compareUnsigned(file.smallestKey(), to) <= 0);
            isNamed |= names.contains(file.fileName().substring(file.fileName().lastIndexOf('/') + 1));
            if (isInRange && isNamed) {
                return true;
            }
        }
        return false;
    }
}
