/**
 * The sorted set commands. {@link io.cairn.server.command.sortedsets.SortedSetCommands} collects them from one class
 * each for updates, lookups, pops, ranges and operations on several sets.
 */
@NullMarked
package io.cairn.server.command.sortedsets;

import org.jspecify.annotations.NullMarked;
