/**
 * Clients blocked on keys. {@link io.cairn.server.blocking.Waiters} records which client waits for which keys, and
 * {@link io.cairn.server.blocking.BlockedClientServer} serves them in the batch that made a key ready.
 *
 * <p>Commands do not depend on this package. They only return a {@link io.cairn.server.command.BlockRequest}, which the
 * worker registers.
 */
@NullMarked
package io.cairn.server.blocking;

import org.jspecify.annotations.NullMarked;
