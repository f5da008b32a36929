/**
 * Delivers published messages and keyspace notifications to subscribers.
 *
 * <p>{@link io.cairn.server.pubsub.Broker} receives the events of committed batches and passes them to the subscribers'
 * connections.
 */
@NullMarked
package io.cairn.server.pubsub;

import org.jspecify.annotations.NullMarked;
