package io.cairn.server.lua;

/**
 * A function, implemented either in Lua or in Java.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public abstract class LuaFunction {
    LuaFunction() {}
}
