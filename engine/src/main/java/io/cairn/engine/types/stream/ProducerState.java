package io.cairn.engine.types.stream;

/**
 * The idempotent-producer state in a stream's meta row.
 *
 * <p><i>Immutable.</i>
 *
 * @param durationSeconds how long a message ID is tracked
 * @param max the maximum number of message IDs tracked per producer
 * @param producers the number of producers that have rows
 * @param added the number of idempotent messages ever added
 * @param duplicates the number of messages rejected as duplicates
 */
public record ProducerState(long durationSeconds, long max, long producers, long added, long duplicates) {
    /** The state of a stream that no idempotent producer has written to. */
    public static final ProducerState NONE = new ProducerState(100, 100, 0, 0, 0);

    ProducerState withCounts(long ofAdded, long ofDuplicates) {
        return new ProducerState(durationSeconds, max, producers, ofAdded, ofDuplicates);
    }

    ProducerState withProducers(long count) {
        return new ProducerState(durationSeconds, max, count, added, duplicates);
    }

    ProducerState withAdded() {
        return new ProducerState(durationSeconds, max, producers, added + 1, duplicates);
    }

    ProducerState withDuplicate() {
        return new ProducerState(durationSeconds, max, producers, added, duplicates + 1);
    }
}
