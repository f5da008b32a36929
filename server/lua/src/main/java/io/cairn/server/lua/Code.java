package io.cairn.server.lua;

/**
 * Instructions: 64 bits each.
 *
 * <pre>
 *   operation (8)  a (16)  b (20)  c (20)
 *   operation (8)  a (16)  unused (8)  target or number (32)
 * </pre>
 *
 * a is a register. Where an operand may be a constant, it has {@link #CONSTANT}. A comparison is followed by a word that is its target.
 */
final class Code {
    static final int MOVE = 0; // a = b
    static final int LOAD = 1; // a = constant [number]
    static final int CLEAR = 2; // a .. a + b - 1 = nil
    static final int GET_OUTER = 3; // a = outer [b]
    static final int SET_OUTER = 4; // outer [a] = b
    static final int GET_CELL = 5; // a = what is in the cell b
    static final int SET_CELL = 6; // puts b into the cell a
    static final int NEW_CELL = 7; // a is put into a cell
    static final int GET_GLOBAL = 8; // a = global b
    static final int SET_GLOBAL = 9; // global b = c
    static final int GET_FIELD = 10; // a = b [constant string c]
    static final int GET = 11; // a = b [c]
    static final int SET = 12; // a [b] = c
    static final int SELF = 13; // a + 1 = b, a = b [constant c]
    static final int TABLE = 14; // a = a new table with room for b in its list and for c others
    static final int LIST = 15; // a [c + 1 ..] = the b registers behind a; and what is open
    static final int ADD = 16; // a = b + c
    static final int SUBTRACT = 17;
    static final int MULTIPLY = 18;
    static final int DIVIDE = 19;
    static final int REMAINDER = 20;
    static final int POWER = 21;
    static final int NEGATE = 22; // a = - b
    static final int NOT = 23;
    static final int LENGTH = 24;
    static final int CONCAT = 25; // a = the c registers from b on
    static final int JUMP = 26;
    static final int JUMP_IF = 27; // if a is true
    static final int JUMP_UNLESS = 28;
    static final int EQUAL = 29; // jumps if it is as a says: 1 or 0
    static final int LESS = 30;
    static final int AT_MOST = 31;
    static final int COUNT = 32; // begins to count from a to a + 1 by a + 2; jumps to where it goes on
    static final int COUNT_ON = 33; // jumps to the body, with the number in a + 3
    static final int ITERATE = 34; // puts the call of an iterator behind a; b variables are wanted
    static final int ITERATE_ON = 35; // jumps to the body if there was something
    static final int CLOSURE = 36; // a = a closure of the function b
    static final int REST = 37; // a .. a + b - 1 = arguments without a name; all of them, open, if b has OPEN
    static final int CALL =
            38; // calls a with the b registers behind it, and what is open; c results are wanted, or all
    static final int RETURN_CALL = 39;
    static final int RETURN = 40; // a .. a + b - 1, and what is open
    static final int ARGUMENTS = 41; // a = a table of the arguments without a name

    static final int CONSTANT = 1 << 19;
    /** Of a count: those whose number only running tells come on top. */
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

    static int target(long word) {
        return (int) (word >>> 32);
    }
}
