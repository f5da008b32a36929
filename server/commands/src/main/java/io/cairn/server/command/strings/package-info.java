/**
 * The string commands: whole values, counters, ranges and bitmaps.
 *
 * <p>{@link io.cairn.server.command.strings.StringCommands} and {@link io.cairn.server.command.strings.BitmapCommands}
 * declare them for the command table, the only user of this package.
 */
@NullMarked
package io.cairn.server.command.strings;

import org.jspecify.annotations.NullMarked;
