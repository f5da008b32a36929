package io.cairn.server.command;

/**
 * The timeout arguments of blocking commands, as milliseconds; 0 means no timeout.
 *
 * <p><i>Immutable.</i>
 */
public final class Timeouts {
    private Timeouts() {}

    /** A timeout given in seconds, with an optional fraction. */
    public static long seconds(Call call, int index) {
        double seconds = Doubles.parseWide(call.arg(index));
        if (Double.isNaN(seconds)) {
            throw new CommandException("ERR timeout is not a float or out of range");
        }
        return checked(call, (long) Math.ceil(seconds * 1000));
    }

    /** A timeout given in milliseconds. */
    public static long millis(Call call, int index) {
        if (!Numbers.isLong(call.arg(index))) {
            throw new CommandException("ERR timeout is not an integer or out of range");
        }
        return checked(call, call.integer(index));
    }

    private static long checked(Call call, long millis) {
        if (millis < 0) {
            throw new CommandException("ERR timeout is negative");
        }
        if (millis > Long.MAX_VALUE - call.batch().nowMillis()) {
            throw new CommandException("ERR timeout is out of range");
        }
        return millis;
    }
}
