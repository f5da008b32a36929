package io.cairn.server.lua;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A compiled function, which all of its closures share.
 *
 * <p><i>Immutable.</i>
 */
public final class Prototype {
    private static final int MAX_PLAIN = 79; // characters of a chunk name in messages
    private static final int MAX_NAME = 72;
    private static final int MAX_TEXT = 63;

    private static final int OWN_BYTES = 160;
    private static final int INSTRUCTION_BYTES = 16;
    private static final long OBJECT_BYTES = 56; // a constant or a name, without its text

    final String source; // the chunk name passed to the compiler
    final long[] code; // see Code
    final int[] lines; // the source line of each instruction
    /** For each instruction, the source names of its operands: one {@link Name}, an array of them, or null. */
    final @Nullable Object[] names;

    final @Nullable Object[] constants;
    final Prototype[] inner;
    final int[] outer; // per upvalue: a register of the enclosing function, or ~index of one of its upvalues
    final int parameters;
    final boolean isVararg;
    final int registers;

    Prototype(
            String source,
            long[] code,
            int[] lines,
            @Nullable Object[] names,
            @Nullable Object[] constants,
            Prototype[] inner,
            int[] outer,
            int parameters,
            boolean isVararg,
            int registers) {
        this.source = source;
        this.code = code;
        this.lines = lines;
        this.names = names;
        this.constants = constants;
        this.inner = inner;
        this.outer = outer;
        this.parameters = parameters;
        this.isVararg = isVararg;
        this.registers = registers;
    }

    /** How a value is named in the source: its kind, such as "local", and its name. */
    record Name(String kind, String text) {}

    /** The estimated heap bytes, including nested functions. */
    public long bytes() {
        long bytes = OWN_BYTES + (long) code.length * INSTRUCTION_BYTES + bytes(names) + bytes(constants);
        for (Prototype function : inner) {
            bytes += function.bytes();
        }
        return bytes;
    }

    private static long bytes(@Nullable Object value) {
        if (value instanceof Object[] values) {
            return Arrays.stream(values).mapToLong(Prototype::bytes).sum();
        } else if (value instanceof LuaString string) {
            return OBJECT_BYTES + string.length();
        } else if (value instanceof Name name) {
            return OBJECT_BYTES + name.text().length();
        }
        return value == null ? 0 : OBJECT_BYTES;
    }

    String shortSource() {
        return shortSource(source);
    }

    /** Formats a chunk name for messages. With a leading = or @ it is a name, and otherwise the source code itself. */
    static String shortSource(String given) {
        int zero = given.indexOf(0);
        String source = zero < 0 ? given : given.substring(0, zero);
        if (source.startsWith("=")) {
            return source.substring(1, Math.min(source.length(), MAX_PLAIN + 1));
        } else if (source.startsWith("@")) {
            String name = source.substring(1);
            return name.length() > MAX_NAME ? "..." + name.substring(name.length() - MAX_NAME) : name;
        }
        int end = 0;
        while (end < source.length() && source.charAt(end) != '\n' && source.charAt(end) != '\r') {
            end++;
        }
        end = Math.min(end, MAX_TEXT);
        return "[string \"" + source.substring(0, end) + (end < source.length() ? "..." : "") + "\"]";
    }
}
