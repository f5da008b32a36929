/**
 * The HyperLogLog commands. A HyperLogLog is a string with the layout of
 * {@link io.cairn.server.command.hyperloglog.Sketch}, and {@link
 * io.cairn.server.command.hyperloglog.HyperLogLogCommands} declares the commands.
 *
 * <p>The same commands produce byte-identical values in Cairn and Redis, so each can continue with the other's values.
 */
@NullMarked
package io.cairn.server.command.hyperloglog;

import org.jspecify.annotations.NullMarked;
