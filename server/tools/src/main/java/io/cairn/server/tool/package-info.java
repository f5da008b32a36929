/**
 * What all subcommands of {@code cairn} share: the conventions for help, errors and exit statuses
 * ({@link io.cairn.server.tool.CommandLines}), the connection options ({@link io.cairn.server.tool.ServerAddress}), the
 * session with a server, and output as text, JSON and progress.
 */
@NullMarked
package io.cairn.server.tool;

import org.jspecify.annotations.NullMarked;
