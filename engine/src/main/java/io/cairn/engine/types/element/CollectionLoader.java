package io.cairn.engine.types.element;

import io.cairn.engine.entry.StreamPart;

/**
 * Builds one collection during a bulk load into a store that has no readers. The collection is packed if it stays
 * within the thresholds. Otherwise its rows are written directly to the loader's batch.
 *
 * <p>Elements are added in the order defined by {@link io.cairn.engine.entry.EntrySink}, and {@link #row} then returns
 * the meta row.
 *
 * <p><i>Confined to the loading thread.</i>
 */
public interface CollectionLoader {
    /** Adds a list item (at the tail) or a set member. */
    default void element(byte[] element) {
        throw new IllegalStateException("not a list or a set");
    }

    /** Adds a hash field with its value. */
    default void pair(byte[] field, byte[] value) {
        throw new IllegalStateException("not a hash");
    }

    /** Adds a hash field with its value and its expiry, Unix milliseconds, or -1 for none. */
    default void timedPair(byte[] field, byte[] value, long fieldExpireAtMillis) {
        throw new IllegalStateException("not a hash");
    }

    /** Adds a sorted set member with its score. */
    default void scored(byte[] member, double score) {
        throw new IllegalStateException("not a sorted set");
    }

    /** Adds a part of a stream. */
    default void part(StreamPart part) {
        throw new IllegalStateException("not a stream");
    }

    /** The meta row of the finished collection. */
    byte[] row();
}
