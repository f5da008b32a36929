package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * An empty userdata value with an optional metatable, as {@code newproxy} creates it. Its {@code __gc} metamethod is
 * never called.
 */
final class Proxy {
    final @Nullable LuaTable metatable;

    Proxy(@Nullable LuaTable metatable) {
        this.metatable = metatable;
    }
}
