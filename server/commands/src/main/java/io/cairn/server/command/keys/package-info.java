/**
 * The generic commands on keys of any type: existence, renaming, expiration and iteration.
 *
 * <p>{@link io.cairn.server.command.keys.KeyCommands} declares them for the command table.
 */
@NullMarked
package io.cairn.server.command.keys;

import org.jspecify.annotations.NullMarked;
