package io.cairn.engine.types.stream;

import io.cairn.engine.entry.StreamId;

/**
 * An entry that was delivered to a consumer of a group and not acknowledged.
 *
 * <p><i>Immutable.</i>
 *
 * @param consumer the consumer's name
 * @param deliveredMillis the time of the last delivery in Unix milliseconds
 * @param deliveries the number of deliveries
 * @param named whether the consumer's name is stored in the row
 */
public record PendingEntry(StreamId id, byte[] consumer, long deliveredMillis, long deliveries, boolean named) {}
