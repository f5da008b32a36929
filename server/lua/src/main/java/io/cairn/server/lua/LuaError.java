package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * An error that Lua code can catch.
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

    /** The Lua error value, usually a string. */
    public @Nullable Object value() {
        return value;
    }

    /** The chunk name of the function that raised the error, or null if it is unknown. */
    public @Nullable String source() {
        return frame == null ? null : frame.source();
    }

    /** The line of the error in that chunk, or -1. */
    public int line() {
        return frame == null ? -1 : frame.line();
    }

    @Override
    public String getMessage() {
        return Conversions.describe(value);
    }
}
