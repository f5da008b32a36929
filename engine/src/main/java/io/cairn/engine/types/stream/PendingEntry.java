package io.cairn.engine.types.stream;

import io.cairn.engine.entry.StreamId;

/**
 * An entry of a group's pending entries list. It belongs to the consumer that it was delivered to, unless XNACK has
 * released it.
 *
 * <p><i>Immutable.</i>
 *
 * @param consumer the consumer's name, or empty if the entry is nacked
 * @param deliveredMillis the time of the last delivery in Unix milliseconds, or 0 if the entry is nacked
 * @param deliveries the number of deliveries
 * @param named whether the consumer's name is stored in the row
 * @param nackNumber a number that orders the group's nacked entries by their release, or {@link #OWNED}
 */
public record PendingEntry(
        StreamId id, byte[] consumer, long deliveredMillis, long deliveries, boolean named, long nackNumber) {
    /** The {@code nackNumber} of an entry that belongs to a consumer. It is above all others. */
    public static final long OWNED = Long.MAX_VALUE;

    /** Returns whether the entry belongs to no consumer. */
    public boolean isNacked() {
        return nackNumber != OWNED;
    }

    /** Returns the delivery count after one more delivery. It saturates, because XNACK FATAL sets the maximum. */
    public long nextDeliveries() {
        return deliveries == Long.MAX_VALUE ? deliveries : deliveries + 1;
    }
}
