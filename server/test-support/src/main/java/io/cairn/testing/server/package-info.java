/**
 * Support for tests of a complete server. {@link io.cairn.testing.server.RunningServer} runs one in the JVM of the
 * test, {@link io.cairn.testing.server.RawClient} connects to it or to {@code redis-server}, and
 * {@link io.cairn.testing.server.Scene} runs several clients in sequence.
 */
@NullMarked
package io.cairn.testing.server;

import org.jspecify.annotations.NullMarked;
