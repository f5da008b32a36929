package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/**
 * A Lua thread: a call stack that can be suspended.
 *
 * <p><i>Confined to the thread that runs the state.</i>
 */
public final class Coroutine {
    /** The status of a coroutine. */
    enum State {
        SUSPENDED("suspended"),
        RUNNING("running"),
        /** It has resumed another coroutine, which is running. */
        NORMAL("normal"),
        DEAD("dead");

        final String text;

        State(String text) {
            this.text = text;
        }
    }

    private final Closure function;
    private @Nullable Frame frame; // the innermost frame, while suspended
    State state = State.SUSPENDED;
    int nested; // active calls from Java, across which it cannot yield
    int mark; // the last heap measurement that reached it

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
