/**
 * An interpreter for Lua 5.1 as Redis embeds it: the language and its standard libraries. It does not depend on
 * commands or on the server.
 *
 * <p>{@link io.cairn.server.lua.Compiler} compiles source code to a {@link io.cairn.server.lua.Prototype}, which
 * {@link io.cairn.server.lua.Lua} executes. A Lua state runs code on one thread at a time, and periodically calls its
 * {@link io.cairn.server.lua.Watch}, which can abort the run.
 *
 * <p>Lua values are Java objects: nil is null, numbers are {@link java.lang.Double} and booleans are
 * {@link java.lang.Boolean}. The other types are {@link io.cairn.server.lua.LuaString},
 * {@link io.cairn.server.lua.LuaTable}, {@link io.cairn.server.lua.LuaFunction}, {@link io.cairn.server.lua.Coroutine}
 * and {@link io.cairn.server.lua.LightData}.
 */
@NullMarked
package io.cairn.server.lua;

import org.jspecify.annotations.NullMarked;
