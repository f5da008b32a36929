package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/** A call that has not ended: of a function of Lua's, or of one in Java that calls others. */
final class Frame {
    private static final @Nullable Object[] NONE = new Object[0];

    final @Nullable Closure function; // null: one in Java

    @Nullable
    Frame caller;

    int depth; // how many calls there are below

    @Nullable
    Object[] registers;

    @Nullable
    Object[] varargs = NONE;

    /** Values whose number only running tells: results of a call, to be passed on. */
    @Nullable
    Object[] open = NONE;

    int next; // instruction
    int tailCalls; // whose frames this one has replaced
    boolean isEntry; // the one that Java has called

    Frame(@Nullable Closure function, @Nullable Frame caller) {
        this.function = function;
        this.caller = caller;
        this.depth = caller == null ? 0 : caller.depth + 1;
        this.registers = function == null ? NONE : new Object[function.code.registers];
    }

    /** Takes the place of its caller, which has nothing left to do. */
    Frame insteadOf(Frame before) {
        caller = before.caller;
        isEntry = before.isEntry;
        depth = before.depth;
        tailCalls = before.tailCalls + 1;
        return this;
    }

    String source() {
        return function == null ? "=[C]" : function.code.source;
    }

    int line() {
        return function == null ? -1 : function.code.lines[Math.max(next - 1, 0)];
    }

    /** Whether its last instruction is a call, and not an operation that a function stands for. */
    boolean isCalling() {
        int operation = function == null || next == 0 ? -1 : (int) function.code.code[next - 1] & 0xFF;
        return operation == Code.CALL || operation == Code.RETURN_CALL;
    }

    /** The position as messages begin with it, or nothing. */
    String position() {
        return function == null ? "" : function.code.shortSource() + ":" + line() + ": ";
    }
}
