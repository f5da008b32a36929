package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/** A local variable that functions share. */
final class Cell {
    @Nullable
    Object value;

    int mark; // of the last measuring that has met it

    Cell(@Nullable Object value) {
        this.value = value;
    }
}
