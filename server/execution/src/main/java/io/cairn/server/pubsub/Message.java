package io.cairn.server.pubsub;

import io.cairn.engine.keyspace.Announcement;
import io.cairn.server.session.Topic;

/**
 * A published message.
 *
 * <p><i>Immutable.</i>
 *
 * @param to a channel or a shard channel
 */
public record Message(Topic to, byte[] text) implements Announcement {}
