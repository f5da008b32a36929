package io.cairn.server.lua;

/** Metamethod names and other strings that the interpreter uses. */
final class Names {
    static final String READ_ONLY = "Attempt to modify a readonly table";

    static final LuaString N = LuaString.latin("n");
    static final LuaString INDEX = LuaString.latin("__index");
    static final LuaString NEW_INDEX = LuaString.latin("__newindex");
    static final LuaString CALL = LuaString.latin("__call");
    static final LuaString EQUAL = LuaString.latin("__eq");
    static final LuaString LESS = LuaString.latin("__lt");
    static final LuaString LESS_OR_EQUAL = LuaString.latin("__le");
    static final LuaString CONCAT = LuaString.latin("__concat");
    static final LuaString LENGTH = LuaString.latin("__len");
    static final LuaString TO_STRING = LuaString.latin("__tostring");
    static final LuaString METATABLE = LuaString.latin("__metatable");

    private static final LuaString[] ARITHMETIC = {
        LuaString.latin("__add"),
        LuaString.latin("__sub"),
        LuaString.latin("__mul"),
        LuaString.latin("__div"),
        LuaString.latin("__mod"),
        LuaString.latin("__pow"),
        LuaString.latin("__unm")
    };

    private Names() {}

    static LuaString event(int operation) {
        return ARITHMETIC[operation - Code.ADD];
    }
}
