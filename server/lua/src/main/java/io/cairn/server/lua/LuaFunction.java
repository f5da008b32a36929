package io.cairn.server.lua;

/**
 * A function: one of Lua's, or one that is written in Java.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public abstract class LuaFunction {
    LuaFunction() {}
}
