package io.cairn.engine.keyspace.event;

import java.util.List;

/**
 * Receives the announcements of committed batches in commit order.
 *
 * <p><i>Thread-safe.</i>
 */
@FunctionalInterface
public interface Announcements {
    /** Discards all announcements. */
    Announcements NONE = (all, offset) -> {};

    /**
     * Called on the committing thread before the batch releases its stripes and sends its replies. It must be cheap and
     * must not block. The list belongs to the batch and is cleared afterwards.
     *
     * @param offset the WAL offset that covers the batch; under {@code appendfsync always}, nothing may be delivered
     *     before it is durable
     */
    void announce(List<Announcement> all, long offset);
}
