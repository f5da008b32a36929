package io.cairn.server.lua;

/**
 * A Lua function: compiled code with its upvalues and environment.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public final class Closure extends LuaFunction {
    final Prototype code;
    Globals globals;
    final Cell[] outer;
    int mark; // the last heap measurement that reached it

    Closure(Prototype code, Globals globals, Cell[] outer) {
        this.code = code;
        this.globals = globals;
        this.outer = outer;
    }
}
