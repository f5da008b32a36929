package io.cairn.server.lua;

/**
 * The environment of a chunk: its table of global variables, which the host may replace while the chunk runs.
 *
 * <p>All functions of a chunk inherit this object, so it also accounts for the code of a chunk that a script has
 * compiled.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public final class Globals {
    LuaTable table;
    final long codeBytes; // 0 for code that the host has compiled and accounts for
    int mark; // of the last measurement that reached it

    /** Creates an environment backed by a table. */
    public Globals(LuaTable table) {
        this(table, 0);
    }

    Globals(LuaTable table, long codeBytes) {
        this.table = table;
        this.codeBytes = codeBytes;
    }

    /** Replaces the table of global variables. */
    public void show(LuaTable next) {
        table = next;
    }
}
