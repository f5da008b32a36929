/**
 * The {@code cairn} command. {@link io.cairn.server.cli.Cairn} lists the subcommands, which are declared in packages of
 * their own and share {@code io.cairn.server.tool}. No other package may depend on this one.
 */
@NullMarked
package io.cairn.server.cli;

import org.jspecify.annotations.NullMarked;
