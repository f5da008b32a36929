/**
 * The hash commands. {@link io.cairn.server.command.hashes.HashCommands} declares them, and the handlers are grouped
 * into reads, writes and field expiration.
 */
@NullMarked
package io.cairn.server.command.hashes;

import org.jspecify.annotations.NullMarked;
