package io.cairn.engine.entry;

import java.nio.ByteBuffer;
import java.util.Set;

/**
 * One part of a stream that is being sent to an {@link EntrySink}.
 *
 * <p>The parts appear in the same order as in an RDB file:
 *
 * <pre>
 *   stream   := [Head] Entry* State ( Group Pending* Consumers ( Consumer Claimed* )* Nacked* )*
 *               [ Producers ( Producer Message* )* Sent ]
 * </pre>
 *
 * <p>Entries, and the pending entries of each group and consumer, are in ascending ID order. Each pending entry of a
 * group is either claimed by exactly one of its consumers or nacked. Nacked entries are in the order of their release.
 *
 * <p><i>Immutable.</i>
 */
public sealed interface StreamPart {
    /**
     * Properties of the stream that are known in advance.
     *
     * @param widestBytes an upper bound on the total size of one entry's fields and values
     * @param plain whether no entry was ever deleted and each group's read count can be derived from its last ID
     * @param producers whether {@link Producers} will follow
     * @param nackedIn the names of the groups that have {@link Nacked} entries
     */
    record Head(int widestBytes, boolean plain, boolean producers, Set<ByteBuffer> nackedIn) implements StreamPart {
        /** Describes a stream without nacked entries. */
        public Head(int widestBytes, boolean plain, boolean producers) {
            this(widestBytes, plain, producers, Set.of());
        }
    }

    /** An entry, with alternating fields and values. */
    record Entry(StreamId id, byte[][] words) implements StreamPart {
        /** The heap that a word takes beyond its bytes. */
        public static final int WORD_BYTES = 28;
    }

    /** The stream's metadata. {@code firstId} is zero if there are no entries. */
    record State(long length, StreamId lastId, StreamId firstId, StreamId maxDeletedId, long entriesAdded, long groups)
            implements StreamPart {
        /** Marks an entry count as unknown. */
        public static final long UNKNOWN = -1;

        /** Returns whether an entry at or after {@code from} may have been deleted. */
        public boolean isFragmentedFrom(StreamId from) {
            boolean inside = length > 0 && !maxDeletedId.isZero() && !firstId.isAfter(maxDeletedId);
            return inside && !maxDeletedId.isBefore(from);
        }

        /** Limits a group's read count to the number of entries ever added. Both counts are unsigned. */
        public long atMostAdded(long read) {
            return read != UNKNOWN && Long.compareUnsigned(read, entriesAdded) > 0 ? entriesAdded : read;
        }

        /** Returns the number of entries ever added up to and including this ID, or {@link #UNKNOWN}. */
        public long added(StreamId upTo) {
            if (entriesAdded == 0) {
                return 0;
            }
            if (length == 0 && !upTo.isAfter(lastId)) {
                return entriesAdded;
            }
            if (!upTo.isZero() && upTo.isBefore(maxDeletedId)) {
                return UNKNOWN;
            }
            int toLast = upTo.compareTo(lastId);
            if (toLast >= 0) {
                return toLast == 0 ? entriesAdded : UNKNOWN;
            }
            if (maxDeletedId.isZero() || maxDeletedId.isBefore(firstId)) {
                int toFirst = upTo.compareTo(firstId);
                if (toFirst <= 0) {
                    return entriesAdded - length + (toFirst == 0 ? 1 : 0);
                }
            }
            return UNKNOWN;
        }

        /**
         * Returns the number of entries that a group has not read, or {@link #UNKNOWN}.
         *
         * @param last the group's last delivered ID
         * @param read the number of entries that it has read, or {@link #UNKNOWN}
         */
        public long lag(StreamId last, long read) {
            if (length == 0) {
                return 0;
            }
            if (last.isBefore(firstId) && maxDeletedId.isBefore(firstId)) {
                return length; // no gaps after the first entry, and the group has read none
            }
            long known = read != UNKNOWN && !isFragmentedFrom(last) ? read : added(last);
            return known == UNKNOWN
                    ? UNKNOWN
                    : Math.max(0, entriesAdded - known); // loaded data can have a larger count
        }
    }

    /**
     * A consumer group.
     *
     * @param entriesRead how many of the entries ever added the group has read, or {@link State#UNKNOWN}
     * @param pending the number of its pending entries
     */
    record Group(byte[] name, StreamId lastId, long entriesRead, long pending) implements StreamPart {}

    /** An entry that was delivered to a consumer of the group and not acknowledged. */
    record Pending(StreamId id, long deliveredMillis, long deliveries) implements StreamPart {}

    /** The number of consumers in the group. */
    record Consumers(long count) implements StreamPart {}

    /**
     * A consumer.
     *
     * @param seenMillis the time of its last interaction
     * @param activeMillis the time at which it last received an entry, or {@link #NEVER}
     * @param pending the number of its pending entries
     */
    record Consumer(byte[] name, long seenMillis, long activeMillis, long pending) implements StreamPart {
        /** The consumer has never received an entry. */
        public static final long NEVER = -1;
    }

    /** A pending entry that the consumer owns. */
    record Claimed(StreamId id) implements StreamPart {}

    /** A pending entry that XNACK has released, and that belongs to no consumer. */
    record Nacked(StreamId id) implements StreamPart {}

    /**
     * The parts that describe idempotent producers, which not every server has.
     *
     * <p><i>Immutable.</i>
     */
    sealed interface Idempotence extends StreamPart {}

    /**
     * The settings of idempotent producers, whose message IDs are tracked so that a retry is not added twice.
     *
     * @param durationSeconds how long a message ID is tracked
     * @param max the maximum number of IDs tracked per producer
     * @param count the number of producers
     */
    record Producers(long durationSeconds, long max, long count) implements Idempotence {}

    /** A producer and the number of its tracked messages. */
    record Producer(byte[] name, long messages) implements Idempotence {}

    /** A tracked message of the producer and the ID of its entry. Messages are sent oldest first. */
    record Message(byte[] name, StreamId id) implements Idempotence {}

    /** The total number of idempotent messages that were added, and of those rejected as duplicates. */
    record Sent(long added, long duplicates) implements Idempotence {}
}
