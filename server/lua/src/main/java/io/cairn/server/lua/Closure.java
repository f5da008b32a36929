package io.cairn.server.lua;

/**
 * A function of Lua's: code, with the variables around it.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public final class Closure extends LuaFunction {
    final Prototype code;
    Globals globals;
    final Cell[] outer;
    int mark; // of the last measuring that has met it

    Closure(Prototype code, Globals globals, Cell[] outer) {
        this.code = code;
        this.globals = globals;
        this.outer = outer;
    }
}
