package io.cairn.server.lua;

/**
 * The instruction set of the Lua interpreter. Each instruction has 64 bits.
 *
 * <pre>
 *   operation (8)  a (16)  b (20)  c (20)
 *   operation (8)  a (16)  unused (8)  target or number (32)
 * </pre>
 *
 * <p>Operand {@code a} is a register. An operand that refers to a constant has the {@link #CONSTANT} bit set. A
 * comparison is followed by a word that holds its jump target. "Open" values are the results of a call or of
 * {@code ...}, whose number is only known at run time.
 */
final class Code {
    static final int MOVE = 0; // a = b
    static final int LOAD = 1; // a = constant [number]
    static final int CLEAR = 2; // a .. a + b - 1 = nil
    static final int GET_UPVALUE = 3; // a = upvalue [b]
    static final int SET_UPVALUE = 4; // upvalue [a] = b
    static final int GET_CELL = 5; // a = the value in cell b
    static final int SET_CELL = 6; // the value in cell a = b
    static final int NEW_CELL = 7; // a = a new cell that holds a
    static final int GET_GLOBAL = 8; // a = global b
    static final int SET_GLOBAL = 9; // global b = c
    static final int GET_FIELD = 10; // a = b [constant string c]
    static final int GET = 11; // a = b [c]
    static final int SET = 12; // a [b] = c
    static final int SELF = 13; // a + 1 = b, a = b [constant c]
    static final int TABLE = 14; // a = a new table with array capacity b and hash capacity c
    static final int LIST = 15; // a [c + 1 ..] = the b registers after a, then the open values
    static final int ADD = 16; // a = b + c
    static final int SUBTRACT = 17;
    static final int MULTIPLY = 18;
    static final int DIVIDE = 19;
    static final int REMAINDER = 20;
    static final int POWER = 21;
    static final int NEGATE = 22; // a = - b
    static final int NOT = 23;
    static final int LENGTH = 24;
    static final int CONCAT = 25; // a = the concatenation of c registers starting at b
    static final int JUMP = 26;
    static final int JUMP_IF = 27; // jumps if a is true
    static final int JUMP_UNLESS = 28;
    static final int EQUAL = 29; // jumps if the result equals a (1 or 0)
    static final int LESS = 30;
    static final int LESS_OR_EQUAL = 31;
    static final int FOR_PREPARE = 32; // prepares a numeric for: start a, limit a + 1, step a + 2
    static final int FOR_LOOP = 33; // jumps to the body with the next value in a + 3
    static final int ITERATE = 34; // sets up the iterator call after a, for b variables
    static final int ITERATE_ON = 35; // jumps to the body unless the iterator returned nil
    static final int CLOSURE = 36; // a = a closure of nested function b
    static final int VARARG = 37; // a .. a + b - 1 = varargs; all, as open values, if b has OPEN
    static final int CALL = 38; // calls a with b registers, then open values; c - 1 results, or all if c is 0
    static final int RETURN_CALL = 39;
    static final int RETURN = 40; // returns a .. a + b - 1, then the open values
    static final int ARGUMENTS = 41; // a = a table of the varargs

    static final int CONSTANT = 1 << 19;
    /** A flag on a count: the open values follow the counted ones. */
    static final int OPEN = 1 << 19;

    private Code() {}

    static long of(int operation, int a, int b, int c) {
        return operation | (long) a << 8 | (long) b << 24 | (long) c << 44;
    }

    static long to(int operation, int a, int target) {
        return operation | (long) a << 8 | (long) target << 32;
    }

    static int a(long word) {
        return (int) (word >>> 8) & 0xFFFF;
    }

    static int b(long word) {
        return (int) (word >>> 24) & 0xFFFFF;
    }

    static int c(long word) {
        return (int) (word >>> 44);
    }
}
