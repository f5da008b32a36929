package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/** An upvalue: a local variable that closures share. */
final class Cell {
    @Nullable
    Object value;

    int mark; // the last heap measurement that reached it

    Cell(@Nullable Object value) {
        this.value = value;
    }
}
