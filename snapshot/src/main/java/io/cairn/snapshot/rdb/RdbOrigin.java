package io.cairn.snapshot.rdb;

import java.nio.charset.StandardCharsets;

/**
 * The point in a replication history at which a snapshot was taken.
 *
 * <p><i>Immutable.</i>
 *
 * @param replicationId 40 characters
 * @param offset the snapshot includes the replication stream up to and including this offset
 * @param streamDb the database selected in the replication stream at this offset, or -1 if the stream selects one
 *     before its next command
 */
public record RdbOrigin(String replicationId, long offset, int streamDb) {
    /** The length of a replication id. */
    public static final int ID_CHARACTERS = 40;

    /** Validates the length of the id. */
    public RdbOrigin {
        if (replicationId.getBytes(StandardCharsets.ISO_8859_1).length != ID_CHARACTERS) {
            throw new IllegalArgumentException("replicationId=" + replicationId);
        }
    }
}
