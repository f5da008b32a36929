package io.cairn.server.command.streams;

import io.cairn.engine.entry.StreamId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parsed arguments of XREAD or XREADGROUP.
 *
 * <p><i>Immutable.</i>
 *
 * @param group null for XREAD
 * @param consumer empty for XREAD
 * @param count the maximum number of entries per stream, or 0 for no limit
 * @param maxCount the maximum number of entries of all streams together
 * @param maxBytes the encoded size of the entries at which the reply ends
 * @param blockMillis how long to block: 0 for indefinitely, -1 for not at all
 * @param claimMillis the idle time from which pending entries of any consumer are returned before new ones, or -1
 * @param wanted one element per stream
 */
record ReadRequest(
        byte @Nullable [] group,
        byte[] consumer,
        long count,
        long maxCount,
        long maxBytes,
        long blockMillis,
        long claimMillis,
        boolean noAck,
        List<Wanted> wanted) {

    /**
     * A stream and the ID after which to read.
     *
     * @param after null for the entries that the group has not delivered yet
     */
    record Wanted(byte[] key, @Nullable StreamId after) {}
}
