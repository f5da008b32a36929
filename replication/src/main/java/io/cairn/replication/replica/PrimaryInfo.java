package io.cairn.replication.replica;

import io.cairn.wal.WalIdentity;
import org.jspecify.annotations.Nullable;

/**
 * What a primary has reported about itself in a handshake.
 *
 * <p><i>Immutable.</i>
 *
 * @param ids its replication ids, or null if it did not report them
 * @param offset its replication offset
 * @param dialects the JSON dialects of its stream
 * @param handshakeMillis the monotonic time at which the handshake began
 */
record PrimaryInfo(
        @Nullable WalIdentity ids,
        long offset,
        PrimaryDialects dialects,
        boolean isCairn,
        boolean isValkey,
        long handshakeMillis) {
    /** The value before the first handshake. */
    static final PrimaryInfo UNKNOWN = new PrimaryInfo(null, 0, PrimaryDialects.NONE, false, false, 0);
}
