package io.cairn.server.pubsub;

import io.cairn.engine.keyspace.event.Announcement;

/**
 * A command that has run, as MONITOR shows it.
 *
 * <p><i>Immutable.</i>
 */
public record MonitorLine(String text) implements Announcement {
    @Override
    public long heapBytes() {
        return OVERHEAD_BYTES + (long) text.length();
    }
}
