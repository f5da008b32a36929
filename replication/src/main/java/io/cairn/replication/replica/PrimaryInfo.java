package io.cairn.replication.replica;

import io.cairn.engine.keyspace.state.DialectHistory;
import io.cairn.wal.WalIdentity;
import org.jspecify.annotations.Nullable;

/**
 * What a primary has reported about itself in a handshake.
 *
 * <p><i>Immutable.</i>
 *
 * @param ids its replication ids, or null if it did not report them
 * @param offset its replication offset
 * @param dataSet its data set ID, or null if it has none
 * @param runId its run ID, or null if it was not asked or did not report it
 * @param dialects the JSON dialects of its stream
 * @param handshakeMillis the monotonic time at which the handshake began
 */
record PrimaryInfo(
        @Nullable WalIdentity ids,
        long offset,

        @Nullable String dataSet,
        @Nullable String runId,
        DialectHistory dialects,
        boolean isCairn,
        boolean isValkey,
        long handshakeMillis) {
    /** The value before the first handshake. */
    static final PrimaryInfo UNKNOWN = new PrimaryInfo(null, 0, null, null, DialectHistory.NONE, false, false, 0);
}
