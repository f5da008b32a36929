package io.cairn.server.command.json;

import io.cairn.engine.types.json.DoubleText;
import io.cairn.engine.types.json.JsonValue;
import io.cairn.server.command.CommandException;

/**
 * The operations of JSON.NUMINCRBY, JSON.NUMMULTBY and JSON.NUMPOWBY. As in Redis 8.6, two signed integers give an
 * integer, which wraps around, and anything else gives a double.
 *
 * <p><i>Immutable.</i>
 */
enum Arithmetic {
    ADD("json.numincrby"),
    MULTIPLY("json.nummultby"),
    POWER("json.numpowby");

    final String command;

    Arithmetic(String command) {
        this.command = command;
    }

    JsonValue apply(JsonValue left, JsonValue right) {
        if (left.isLong() && right.isLong()) {
            return JsonValue.of(Long.toString(apply(left.asLong(), right.asLong())));
        }
        double result = apply(left.asDouble(), right.asDouble());
        if (!Double.isFinite(result)) {
            throw new CommandException("ERR result is not a number");
        }
        return JsonValue.of(DoubleText.of(result));
    }

    double apply(double left, double right) {
        return switch (this) {
            case ADD -> left + right;
            case MULTIPLY -> left * right;
            case POWER -> StrictMath.pow(left, right); // The same on every node.
        };
    }

    private long apply(long left, long right) {
        return switch (this) {
            case ADD -> left + right;
            case MULTIPLY -> left * right;
            case POWER -> power(left, (int) right);
        };
    }

    /** The exponent is unsigned. */
    private static long power(long base, int exponent) {
        long result = 1;
        for (; exponent != 0; exponent >>>= 1, base *= base) {
            result *= (exponent & 1) == 0 ? 1 : base;
        }
        return result;
    }
}
