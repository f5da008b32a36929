package io.cairn.engine.keyspace.event;

/**
 * A notification that a batch publishes if and when it commits, such as a {@link KeyEvent} or a pub/sub message.
 *
 * <p><i>Immutable.</i>
 */
public interface Announcement {}
