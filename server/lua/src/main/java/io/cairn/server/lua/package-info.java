/**
 * Lua 5.1 as scripts for Redis know it: the language and its standard functions. Knows neither commands nor the server.
 *
 * <p>{@link io.cairn.server.lua.Compiler} makes a {@link io.cairn.server.lua.Prototype} of a text, which {@link io.cairn.server.lua.Lua} runs: one
 * state, in which one thread at a time runs code. A {@link io.cairn.server.lua.Watch} that it is given is asked again and again whether to go on.
 *
 * <p>Values are Java's: null is nil, numbers are {@link java.lang.Double}, truths {@link java.lang.Boolean}; besides there are {@link
 * io.cairn.server.lua.LuaString}, {@link io.cairn.server.lua.LuaTable}, {@link io.cairn.server.lua.LuaFunction}, {@link
 * io.cairn.server.lua.Coroutine} and {@link io.cairn.server.lua.LightData}.
 */
@NullMarked
package io.cairn.server.lua;

import org.jspecify.annotations.NullMarked;
