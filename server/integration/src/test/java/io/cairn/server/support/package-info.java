/**
 * Shared helpers of the integration tests. {@link io.cairn.server.support.RunningServer} is a complete in-process
 * server, {@link io.cairn.server.support.RawClient} connects to it or to a real {@code redis-server} over a socket, and
 * {@link io.cairn.server.support.Scene} runs several clients in sequence.
 */
@NullMarked
package io.cairn.server.support;

import org.jspecify.annotations.NullMarked;
