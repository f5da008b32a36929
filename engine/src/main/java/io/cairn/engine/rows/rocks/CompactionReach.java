package io.cairn.engine.rows.rocks;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Determines which files a manual compaction may read: those in its range, and all that are connected to them by
 * overlapping key ranges.
 *
 * <p><i>Immutable.</i>
 */
final class CompactionReach {
    private CompactionReach() {}

    /** Returns whether the compaction of a range may read one of the named files. A null bound means no bound. */
    static boolean includes(Set<String> names, List<LiveFile> all, byte @Nullable [] from, byte @Nullable [] to) {
        List<LiveFile> files = new ArrayList<>(all);
        files.sort(Comparator.comparing(LiveFile::firstKey, Arrays::compareUnsigned));
        byte[] groupEnd = new byte[0];
        boolean isInRange = false;
        boolean isNamed = false;
        for (LiveFile file : files) {
            if (Arrays.compareUnsigned(file.firstKey(), groupEnd) > 0) {
                isInRange = false;
                isNamed = false;
            }
            if (Arrays.compareUnsigned(file.lastKey(), groupEnd) > 0) {
                groupEnd = file.lastKey();
            }
            isInRange |= (from == null || Arrays.compareUnsigned(file.lastKey(), from) >= 0)
                    && (to == null || Arrays.compareUnsigned(file.firstKey(), to) <= 0);
            isNamed |= names.contains(file.name());
            if (isInRange && isNamed) {
                return true;
            }
        }
        return false;
    }
}
