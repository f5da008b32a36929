package io.cairn.engine.rows.compaction;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.rocks.FamilyFiles;

/**
 * What the {@link BackgroundCompactor} knows about one column family. Times are monotonic.
 *
 * <p><i>Confined to the {@code compaction} thread</i>, except for reads of {@link #files}.
 */
final class FamilyState {
    final Family family;
    final PassSchedule schedule = new PassSchedule();
    volatile FamilyFiles files = FamilyFiles.UNKNOWN;

    /** The write buffer's count of changes, and when it was last seen to grow. */
    long changes = -1;

    long changedMillis;

    /** The version of the files that the last compaction of all keys at once has left. */
    long compactedVersion = -1;

    FamilyState(Family family) {
        this.family = family;
    }
}
