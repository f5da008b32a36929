/**
 * Tests of server processes that crash at arbitrary points, lose their disk or find corrupt files, and of the data that
 * survives.
 *
 * <p>{@link io.cairn.server.crash.ServerChild} is the process, {@link io.cairn.server.crash.Writer} is the client that
 * tracks acknowledged writes, and {@link io.cairn.server.crash.Contents} reads the contents of a store.
 */
@NullMarked
package io.cairn.server.crash;

import org.jspecify.annotations.NullMarked;
