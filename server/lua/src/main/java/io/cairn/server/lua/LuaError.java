package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * An error that Lua can catch.
 *
 * <p><i>Immutable.</i>
 */
public final class LuaError extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final transient @Nullable Object value;
    private final transient @Nullable Frame frame;

    LuaError(@Nullable Object value, @Nullable Frame frame) {
        super(null, null, false, false);
        this.value = value;
        this.frame = frame;
    }

    /** What the error is in Lua, mostly a string. */
    public @Nullable Object value() {
        return value;
    }

    /** The text that was compiled, as its compiler was told to name it, if a function of its was to blame. */
    public @Nullable String source() {
        return frame == null ? null : frame.source();
    }

    /** The line there, or -1. */
    public int line() {
        return frame == null ? -1 : frame.line();
    }

    @Override
    public String getMessage() {
        return Conversions.describe(value);
    }
}
