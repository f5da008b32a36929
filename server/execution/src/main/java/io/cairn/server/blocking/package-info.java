/**
 * Clients that wait for keys: {@link io.cairn.server.blocking.Waiters} says which client waits for what, {@link
 * io.cairn.server.blocking.BlockedClientServer} serves them in the batch that made a key ready.
 *
 * <p>Commands know nothing of it: they say what they wait for ({@link io.cairn.server.command.BlockRequest}). The dispatcher
 * does the rest.
 */
@NullMarked
package io.cairn.server.blocking;

import org.jspecify.annotations.NullMarked;
