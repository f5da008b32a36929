package io.cairn.engine.recovery;

import io.cairn.engine.entry.EntrySink;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot file and its WAL offset, from which a {@link MissingImage} can be rebuilt.
 *
 * <p><i>Thread-safe.</i>
 */
public interface SnapshotSource {
    /** No snapshot. */
    SnapshotSource NONE = sink -> null;

    /**
     * A position in a replication history.
     *
     * @param id the replication ID
     * @param offset the replication offset
     * @param streamDb the database that the stream has selected there, or -1 for none
     */
    record Position(String id, long offset, int streamDb) {}

    /**
     * Sends all keys to {@code sink} and returns the snapshot's position. Returns null, having sent nothing, if there
     * is no snapshot.
     */
    @Nullable
    Position load(EntrySink sink) throws IOException;

    /** Returns whether the node will connect to a primary at startup, which can supply any missing data. */
    default boolean hasPrimary() {
        return false;
    }
}
