/**
 * The set commands. {@link io.cairn.server.command.sets.SetCommands} declares them, and the handlers are grouped into
 * member operations, random members and set algebra.
 */
@NullMarked
package io.cairn.server.command.sets;

import org.jspecify.annotations.NullMarked;
