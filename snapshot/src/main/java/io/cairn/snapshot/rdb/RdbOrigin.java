package io.cairn.snapshot.rdb;

import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.keyspace.state.AppliedState;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The point in a replication history at which a snapshot was taken.
 *
 * <p><i>Immutable.</i>
 *
 * @param replicationId 40 characters
 * @param offset the snapshot includes the replication stream up to and including this offset
 * @param streamDb the database selected in the replication stream at this offset, or -1 if the stream selects one
 *     before its next command
 * @param dataSet the {@link io.cairn.engine.directory.DataSetId}, or null if it is unknown
 */
public record RdbOrigin(
        String replicationId,
        long offset,
        int streamDb,
        @Nullable String dataSet) {
    /** The length of a replication id. */
    public static final int ID_CHARACTERS = 40;

    /** The auxiliary field with the data set ID, which other servers ignore. */
    static final String DATA_SET_FIELD = "cairn-data-set";

    /** Returns the origin of a checkpoint's keys. */
    public static RdbOrigin of(Checkpoint checkpoint) {
        AppliedState state = checkpoint.state();
        return new RdbOrigin(state.identity().id(), state.offset(), state.streamDb(), checkpoint.dataSet());
    }

    /** Validates the length of the id. */
    public RdbOrigin {
        if (replicationId.getBytes(StandardCharsets.ISO_8859_1).length != ID_CHARACTERS) {
            throw new IllegalArgumentException("replicationId=" + replicationId);
        }
    }
}
