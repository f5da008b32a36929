package io.cairn.server.lua;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A function that was compiled: what all closures of it share.
 *
 * <p><i>Immutable.</i>
 */
public final class Prototype {
    private static final int MOST_PLAIN = 79; // letters of a source in messages
    private static final int MOST_NAME = 72;
    private static final int MOST_TEXT = 63;

    private static final int OWN_BYTES = 160;
    private static final int INSTRUCTION_BYTES = 16;
    private static final long OBJECT_BYTES = 56; // a constant or a name, without its text

    final String source; // as the compiler was told to name it
    final long[] code; // see Code
    final int[] lines; // of each instruction
    /** What each instruction works on is called in the text: a {@link Name} or several, or null. */
    final @Nullable Object[] names;

    final @Nullable Object[] constants;
    final Prototype[] inner;
    final int[] outer; // variables that it takes from around it: a register, or ~ the number of one of those there
    final int parameters;
    final boolean takesMore;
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
            boolean takesMore,
            int registers) {
        this.source = source;
        this.code = code;
        this.lines = lines;
        this.names = names;
        this.constants = constants;
        this.inner = inner;
        this.outer = outer;
        this.parameters = parameters;
        this.takesMore = takesMore;
        this.registers = registers;
    }

    /** What a value is called where it is used: the kind, as "local", and the name. */
    record Name(String kind, String text) {}

    /** An estimate of the heap that it takes, with the functions that it contains. */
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

    /** A source as messages name it: one with a sign in front is a name, others are the text itself. */
    static String shortSource(String given) {
        int zero = given.indexOf(0);
        String source = zero < 0 ? given : given.substring(0, zero);
        if (source.startsWith("=")) {
            return source.substring(1, Math.min(source.length(), MOST_PLAIN + 1));
        } else if (source.startsWith("@")) {
            String name = source.substring(1);
            return name.length() > MOST_NAME ? "..." + name.substring(name.length() - MOST_NAME) : name;
        }
        int end = 0;
        while (end < source.length() && source.charAt(end) != '\n' && source.charAt(end) != '\r') {
            end++;
        }
        end = Math.min(end, MOST_TEXT);
        return "[string \"" + source.substring(0, end) + (end < source.length() ? "..." : "") + "\"]";
    }
}
