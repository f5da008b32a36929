package io.cairn.server.lua;

import java.util.Locale;
import java.util.function.IntBinaryOperator;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The {@code bit} library: bitwise operations on 32-bit integers.
 *
 * <p><i>Thread-safe.</i>
 */
public final class BitLibrary {
    /** Adding this constant moves the integer part of a double into the low bits of its significand. */
    private static final double SHIFTER = 0x1.8p52;

    private static final int DIGITS = 8;

    private BitLibrary() {}

    /** Registers the library's functions in a table. */
    public static void addTo(LuaTable table) {
        fold(table, "band", (a, b) -> a & b);
        fold(table, "bor", (a, b) -> a | b);
        fold(table, "bxor", (a, b) -> a ^ b);
        shift(table, "lshift", (a, n) -> a << n);
        shift(table, "rshift", (a, n) -> a >>> n);
        shift(table, "arshift", (a, n) -> a >> n);
        shift(table, "rol", Integer::rotateLeft);
        shift(table, "ror", Integer::rotateRight);
        change(table, "tobit", a -> a);
        change(table, "bnot", a -> ~a);
        change(table, "bswap", Integer::reverseBytes);
        StandardFunctions.add(table, "tohex", BitLibrary::hexadecimal);
    }

    private static int bits(Lua lua, @Nullable Object[] args, int number) {
        return (int) Double.doubleToRawLongBits(Arguments.number(lua, args, number) + SHIFTER);
    }

    private static void change(LuaTable table, String name, IntUnaryOperator operation) {
        StandardFunctions.add(table, name, (lua, args) -> (double) operation.applyAsInt(bits(lua, args, 1)));
    }

    private static void shift(LuaTable table, String name, IntBinaryOperator operation) {
        StandardFunctions.add(table, name, (lua, args) ->
                (double) operation.applyAsInt(bits(lua, args, 1), bits(lua, args, 2) & 31));
    }

    /** Operands after the first are evaluated from last to first, which determines the argument that an error names. */
    private static void fold(LuaTable table, String name, IntBinaryOperator operation) {
        StandardFunctions.add(table, name, (lua, args) -> {
            int result = bits(lua, args, 1);
            for (int i = args.length; i > 1; i--) {
                result = operation.applyAsInt(result, bits(lua, args, i));
            }
            return (double) result;
        });
    }

    private static Object hexadecimal(Lua lua, @Nullable Object[] args) {
        String text = String.format(Locale.ROOT, "%08x", bits(lua, args, 1));
        int digits = args.length < 2 ? DIGITS : bits(lua, args, 2);
        if (digits < 0) {
            text = text.toUpperCase(Locale.ROOT);
            digits = -digits;
        }
        return LuaString.latin(digits >= 0 && digits < DIGITS ? text.substring(DIGITS - digits) : text);
    }
}
