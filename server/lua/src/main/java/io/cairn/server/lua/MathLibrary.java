package io.cairn.server.lua;

import java.util.concurrent.ThreadLocalRandom;
import java.util.function.DoubleBinaryOperator;
import java.util.function.DoubleUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The {@code math} library.
 *
 * <p>Random numbers come from lrand48, as in Redis. Each run starts from a random seed unless it calls
 * {@code math.randomseed}. A seed does not outlive its run: several states that were given the same one would repeat
 * each other's numbers.
 *
 * <p><i>Thread-safe.</i>
 */
public final class MathLibrary {
    private static final long MULTIPLIER = 0x5DEECE66DL;
    private static final long INCREMENT = 0xB;
    private static final long MASK = (1L << 48) - 1;
    private static final long SEED_END = 0x330E;
    private static final double MAX_RANDOM = Integer.MAX_VALUE;

    /** The state of a generator that has no seed yet. */
    static final long UNSEEDED = -1;

    private MathLibrary() {}

    /** Registers the library's functions in a table. */
    public static void addTo(LuaTable table) {
        add(table, "abs", Math::abs);
        add(table, "acos", x -> positive(Math.acos(x), x));
        add(table, "asin", x -> positive(Math.asin(x), x));
        add(table, "atan2", Math::atan2);
        add(table, "atan", Math::atan);
        add(table, "ceil", Math::ceil);
        add(table, "cosh", Math::cosh);
        add(table, "cos", Math::cos);
        add(table, "deg", x -> x / (Math.PI / 180));
        add(table, "exp", Math::exp);
        add(table, "floor", Math::floor);
        add(table, "fmod", MathLibrary::remainder);
        StandardFunctions.add(table, "frexp", MathLibrary::split);
        StandardFunctions.add(table, "ldexp", (lua, args) -> {
            int exponent = Arguments.small(lua, args, 2);
            return Math.scalb(Arguments.number(lua, args, 1), exponent);
        });
        add(table, "log10", x -> positive(Math.log10(x), x));
        add(table, "log", x -> x < 0 ? Conversions.MINUS_NAN : Math.log(x));
        StandardFunctions.add(table, "max", (lua, args) -> extreme(lua, args, false));
        StandardFunctions.add(table, "min", (lua, args) -> extreme(lua, args, true));
        StandardFunctions.add(table, "modf", MathLibrary::parts);
        add(table, "pow", Lua::power);
        add(table, "rad", x -> x * (Math.PI / 180));
        StandardFunctions.add(table, "random", MathLibrary::random);
        StandardFunctions.add(table, "randomseed", MathLibrary::seed);
        add(table, "sinh", Math::sinh);
        add(table, "sin", Math::sin);
        add(table, "sqrt", Math::sqrt);
        add(table, "tanh", Math::tanh);
        add(table, "tan", Math::tan);
        table.put(LuaString.latin("pi"), Math.PI);
        table.put(LuaString.latin("huge"), Double.POSITIVE_INFINITY);
        add(table, "mod", MathLibrary::remainder);
    }

    /** Java leaves the sign of a NaN unspecified, but scripts can print it. */
    private static double remainder(double x, double y) {
        if (Double.isNaN(x) || Double.isNaN(y)) {
            return Double.isNaN(x) ? x : y;
        }
        return Double.isInfinite(x) || y == 0 ? Conversions.MINUS_NAN : x % y;
    }

    /** Clears the sign of a NaN result if the argument was not NaN. */
    private static double positive(double result, double of) {
        return Double.isNaN(result) && !Double.isNaN(of) ? Double.NaN : result;
    }

    /**
     * The C functions evaluate their arguments from last to first, which determines the argument that an error names.
     */
    private static void add(LuaTable table, String name, DoubleBinaryOperator function) {
        StandardFunctions.add(table, name, (lua, args) -> {
            double second = Arguments.number(lua, args, 2);
            return function.applyAsDouble(Arguments.number(lua, args, 1), second);
        });
    }

    private static void add(LuaTable table, String name, DoubleUnaryOperator function) {
        StandardFunctions.add(table, name, (lua, args) -> function.applyAsDouble(Arguments.number(lua, args, 1)));
    }

    private static Object extreme(Lua lua, @Nullable Object[] args, boolean isMin) {
        double found = Arguments.number(lua, args, 1);
        for (int i = 2; i <= args.length; i++) {
            double next = Arguments.number(lua, args, i);
            if (isMin ? next < found : next > found) {
                found = next;
            }
        }
        return found;
    }

    private static Object split(Lua lua, @Nullable Object[] args) {
        double number = Arguments.number(lua, args, 1);
        if (number == 0 || !Double.isFinite(number)) {
            return new Object[] {number, 0.0};
        }
        double normal = Math.abs(number) < Double.MIN_NORMAL ? number * 0x1p54 : number;
        int exponent = Math.getExponent(normal) + 1;
        return new Object[] {Math.scalb(normal, -exponent), (double) (normal == number ? exponent : exponent - 54)};
    }

    private static Object parts(Lua lua, @Nullable Object[] args) {
        double number = Arguments.number(lua, args, 1);
        double whole = number < 0 ? Math.ceil(number) : Math.floor(number);
        double rest = Double.isInfinite(number) ? 0 : number - whole;
        return new Object[] {whole, Math.copySign(rest, number)};
    }

    private static Object random(Lua lua, @Nullable Object[] args) {
        long state = lua.random == UNSEEDED ? ThreadLocalRandom.current().nextLong() : lua.random;
        lua.random = (state * MULTIPLIER + INCREMENT) & MASK;
        double part = (lua.random >>> 17) % (long) MAX_RANDOM / MAX_RANDOM;
        long from = 1;
        long to;
        switch (args.length) {
            case 0 -> {
                return part;
            }
            case 1 -> to = Arguments.integer(lua, args, 1);
            case 2 -> {
                from = Arguments.integer(lua, args, 1);
                to = Arguments.integer(lua, args, 2);
            }
            default -> throw lua.error("wrong number of arguments");
        }
        if (from > to) {
            throw lua.badArgument(args.length, "interval is empty");
        }
        return Math.floor(part * ((double) to - from + 1)) + from;
    }

    private static Object seed(Lua lua, @Nullable Object[] args) {
        seed(lua, Arguments.integer(lua, args, 1));
        return Builtin.NOTHING;
    }

    /** Seeds the random numbers of the current run, as {@code math.randomseed} does. */
    public static void seed(Lua lua, long seed) {
        lua.random = (seed & 0xFFFFFFFFL) << 16 | SEED_END;
    }
}
