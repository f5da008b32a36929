/**
 * The pub/sub commands.
 *
 * <p>{@link io.cairn.server.command.pubsub.PublishCommands} can also come from the replication stream, whereas {@link
 * io.cairn.server.command.pubsub.SubscriptionCommands} require a connection.
 */
@NullMarked
package io.cairn.server.command.pubsub;

import org.jspecify.annotations.NullMarked;
