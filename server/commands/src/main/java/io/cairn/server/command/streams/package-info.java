/**
 * The commands of streams: {@link io.cairn.server.command.streams.StreamCommands} is the table, beside it a class for
 * those that write entries, those that read them, groups, pending entries, and XINFO. {@code StreamRead}
 * answers XREAD and XREADGROUP, perhaps later.
 */
@NullMarked
package io.cairn.server.command.streams;

import org.jspecify.annotations.NullMarked;
