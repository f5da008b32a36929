package io.cairn.server.lua;

/**
 * The global variables that functions of one origin see: a table, for which the host may give another one while they run.
 *
 * <p>All functions of a chunk inherit this object, so it is also where the code of a chunk that a script has compiled is counted.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public final class Globals {
    LuaTable table;
    final long codeBytes; // 0 for code that the host has compiled and accounts for
    int mark; // of the last measurement that reached it

    /** Variables that are the fields of a table. */
    public Globals(LuaTable table) {
        this(table, 0);
    }

    Globals(LuaTable table, long codeBytes) {
        this.table = table;
        this.codeBytes = codeBytes;
    }

    /** Shows the fields of another table from now on. */
    public void show(LuaTable next) {
        table = next;
    }
}
