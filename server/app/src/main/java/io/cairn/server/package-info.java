/**
 * The server's outermost layer: {@link io.cairn.server.Main} begins the process, {@link io.cairn.server.Server} puts the parts
 * together, {@link io.cairn.server.replay.ReplicatedCommands} names the families of commands.
 *
 * <p>Only {@code bench} may import from this module.
 */
@NullMarked
package io.cairn.server;

import org.jspecify.annotations.NullMarked;
