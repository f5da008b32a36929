package io.cairn.engine.keyspace.event;

/**
 * A notification that a batch publishes if and when it commits, such as a {@link KeyEvent} or a pub/sub message.
 *
 * <p><i>Immutable.</i>
 */
public interface Announcement {
    /** About the heap that an announcement takes apart from its strings. */
    int OVERHEAD_BYTES = 100;

    /** Returns the heap that it holds until the commit, unless a change of the batch already accounts for that. */
    long heapBytes();
}
