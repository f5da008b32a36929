package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * A thread of Lua's: calls that can stand still.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public final class Coroutine {
    /** Where it stands. */
    enum State {
        SUSPENDED("suspended"),
        RUNNING("running"),
        /** Another one runs that it has resumed. */
        NORMAL("normal"),
        DEAD("dead");

        final String text;

        State(String text) {
            this.text = text;
        }
    }

    private final Closure function;
    private @Nullable Frame frame; // innermost, while it is suspended
    State state = State.SUSPENDED;
    int nested; // calls from Java within it, over which it cannot be suspended
    int mark; // of the last measuring that has met it

    Coroutine(Closure function) {
        this.function = function;
    }

    Closure function() {
        return function;
    }

    @Nullable
    Frame frame() {
        return frame;
    }

    void frame(@Nullable Frame next) {
        frame = next;
    }
}
