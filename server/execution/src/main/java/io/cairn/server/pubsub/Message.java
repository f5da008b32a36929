package io.cairn.server.pubsub;

import io.cairn.engine.keyspace.ack.Dependency;
import io.cairn.engine.keyspace.event.Announcement;
import io.cairn.server.session.Topic;
import org.jspecify.annotations.Nullable;

/**
 * A published message.
 *
 * <p><i>Immutable.</i>
 *
 * @param to a channel or a shard channel
 * @param publisher the writes that the publishing client has made or seen, which the message waits for; null if it
 *     comes from another node
 */
public record Message(Topic to, byte[] text, @Nullable Dependency publisher) implements Announcement {
    @Override
    public long heapBytes() {
        return OVERHEAD_BYTES + (long) to.name().length + text.length;
    }
}
