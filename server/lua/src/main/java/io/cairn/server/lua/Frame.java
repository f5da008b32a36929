package io.cairn.server.lua;

import org.jspecify.annotations.Nullable;

/** The stack frame of an active call: of a Lua function, or of a Java function that calls other functions. */
final class Frame {
    private static final @Nullable Object[] NONE = new Object[0];

    final @Nullable Closure function; // null for a Java function

    @Nullable
    Frame caller;

    int depth; // the number of frames below

    @Nullable
    Object[] registers;

    @Nullable
    Object[] varargs = NONE;

    /** The open values: results of a call, whose number is only known at run time, waiting to be passed on. */
    @Nullable
    Object[] open = NONE;

    int next; // index of the next instruction
    int tailCalls; // the number of frames that tail calls have replaced
    boolean isEntry; // called directly from Java

    Frame(@Nullable Closure function, @Nullable Frame caller) {
        this.function = function;
        this.caller = caller;
        this.depth = caller == null ? 0 : caller.depth + 1;
        this.registers = function == null ? NONE : new Object[function.code.registers];
    }

    /** Replaces the frame of the caller in a tail call. */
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

    /** Whether the last executed instruction is a call, as opposed to an operation that invoked a metamethod. */
    boolean isCalling() {
        int operation = function == null || next == 0 ? -1 : (int) function.code.code[next - 1] & 0xFF;
        return operation == Code.CALL || operation == Code.RETURN_CALL;
    }

    /** The source position that prefixes error messages, or an empty string. */
    String position() {
        return function == null ? "" : function.code.shortSource() + ":" + line() + ": ";
    }
}
