/**
 * The messages of the Redis Cluster bus and their wire format.
 *
 * <p>{@link io.cairn.server.cluster.bus.MessageReader} decodes messages from a byte stream, and
 * {@link io.cairn.server.cluster.bus.MessageWriter} encodes them. This package does not interpret messages.
 */
@NullMarked
package io.cairn.server.cluster.bus;

import org.jspecify.annotations.NullMarked;
