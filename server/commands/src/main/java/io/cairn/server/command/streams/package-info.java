/**
 * The stream commands. {@link io.cairn.server.command.streams.StreamCommands} collects them from one class each for
 * writing entries, reading entries, consumer groups, pending entries and XINFO. {@code StreamRead} runs XREAD and
 * XREADGROUP, which may block.
 */
@NullMarked
package io.cairn.server.command.streams;

import org.jspecify.annotations.NullMarked;
