package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * A function implemented in Java.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public final class Builtin extends LuaFunction {
    /** The result of a function that returns no values. */
    public static final @Nullable Object[] NOTHING = new Object[0];

    /** The implementation of a built-in function. */
    public interface Body {
        /**
         * Calls the function with the given arguments.
         *
         * @return a single result, or an {@code Object[]} of all results
         */
        @Nullable
        Object call(Lua lua, @Nullable Object[] args);
    }

    final Body body;
    final @Nullable Object held;
    int mark; // the last heap measurement that reached it

    /** Creates a built-in function. */
    public Builtin(Body body) {
        this(body, null);
    }

    /** Creates a built-in function that keeps the Lua value {@code held} reachable. */
    Builtin(Body body, @Nullable Object held) {
        this.body = body;
        this.held = held;
    }
}
