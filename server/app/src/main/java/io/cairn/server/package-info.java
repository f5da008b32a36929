/**
 * The outermost layer of the server. {@link io.cairn.server.Main} is the entry point of the process,
 * {@link io.cairn.server.Server} assembles the components, and {@link io.cairn.server.CommandList} declares the
 * commands.
 *
 * <p>Only the command line tools, the embedded server, {@code bench} and tests may import from this module.
 */
@NullMarked
package io.cairn.server;

import org.jspecify.annotations.NullMarked;
