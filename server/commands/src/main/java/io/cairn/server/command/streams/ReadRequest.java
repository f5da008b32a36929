package io.cairn.server.command.streams;

import io.cairn.engine.entry.StreamId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What an XREAD or XREADGROUP asks for.
 *
 * <p><i>Immutable.</i>
 *
 * @param group null for XREAD
 * @param consumer empty for XREAD
 * @param count entries a stream at most; 0 for all
 * @param blockMillis how long to wait, 0 without an end, -1 not at all
 * @param claimMillis entries that are pending for so long with any consumer are wanted, too, before new ones; -1 for none
 * @param wanted a stream each
 */
record ReadRequest(
        byte @Nullable [] group,
        byte[] consumer,
        long count,
        long blockMillis,
        long claimMillis,
        boolean noAck,
        List<Wanted> wanted) {

    /**
     * A stream, and behind which id entries are wanted.
     *
     * @param after null for those that the group has delivered to nobody
     */
    record Wanted(byte[] key, @Nullable StreamId after) {}
}
