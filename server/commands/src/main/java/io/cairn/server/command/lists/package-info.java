/**
 * The list commands. {@link io.cairn.server.command.lists.ListCommands} collects them from three classes: operations at
 * the ends of a list, operations on its interior, and blocking commands.
 */
@NullMarked
package io.cairn.server.command.lists;

import org.jspecify.annotations.NullMarked;
