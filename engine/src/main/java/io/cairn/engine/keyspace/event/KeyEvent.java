package io.cairn.engine.keyspace.event;

/**
 * A keyspace notification.
 *
 * <p><i>Immutable.</i>
 *
 * @param kind the event's class
 * @param name the event's name, for example {@code lpush}
 */
public record KeyEvent(Event kind, String name, int db, byte[] key) implements Announcement {
    /** All other events belong to a change of their key. */
    @Override
    public long heapBytes() {
        return kind == Event.KEY_MISS ? OVERHEAD_BYTES + (long) key.length : 0;
    }
}
