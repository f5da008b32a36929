/**
 * Tests of server processes that crash or lose power at arbitrary points, and of the data that survives.
 *
 * <p>{@link io.cairn.server.crash.Writer} is the client that
 * tracks acknowledged writes, and {@link io.cairn.server.crash.Contents} reads the contents of a store.
 */
@NullMarked
package io.cairn.server.crash;

import org.jspecify.annotations.NullMarked;
