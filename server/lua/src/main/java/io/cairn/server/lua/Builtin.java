package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * A function that is written in Java.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public final class Builtin extends LuaFunction {
    /** What a function returns that returns nothing. */
    public static final @Nullable Object[] NOTHING = new Object[0];

    /** What such a function does. */
    public interface Body {
        /**
         * Takes the arguments that there are.
         *
         * @return the one result, or an array of Objects with all of them
         */
        @Nullable
        Object call(Lua lua, @Nullable Object[] args);
    }

    final Body body;
    final @Nullable Object held;
    int mark; // of the last measuring that has met it

    /** A function that does this. */
    public Builtin(Body body) {
        this(body, null);
    }

    /** A function that does this, and keeps a value of Lua's for it. */
    Builtin(Body body, @Nullable Object held) {
        this.body = body;
        this.held = held;
    }
}
