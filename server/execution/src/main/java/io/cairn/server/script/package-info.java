/**
 * Scripting: Lua 5.1, compatible with the reference implementation, and the Redis scripting API.
 *
 * <p>{@link io.cairn.server.script.ScriptCommands} defines EVAL, SCRIPT and related commands.
 * {@link io.cairn.server.script.Scripts} holds the script cache and a pool of interpreters, from which a thread borrows
 * one per run. {@link io.cairn.server.script.Interpreter} is one Lua state, and
 * {@link io.cairn.server.script.ScriptRun} is one execution. Scripts call commands through
 * {@link io.cairn.server.script.ScriptedCommands}, which the execution package implements.
 */
@NullMarked
package io.cairn.server.script;

import org.jspecify.annotations.NullMarked;
