/**
 * The command model: the declaration of a command ({@link io.cairn.server.command.Command}), the call that its handler
 * receives, the reply that the handler returns, and the command table.
 *
 * <p>The handlers are in subpackages, one per command family. They are plain sequential code that takes binary
 * arguments, changes rows through the batch and returns a reply, without any locking or network I/O.
 */
@NullMarked
package io.cairn.server.command;

import org.jspecify.annotations.NullMarked;
