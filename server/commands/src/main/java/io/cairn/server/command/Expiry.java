package io.cairn.server.command;

/**
 * Parses the expiration options of commands that set a value.
 *
 * <p><i>Immutable.</i>
 */
public final class Expiry {
    private static final long MILLIS = 1000;

    private Expiry() {}

    /** The options EX, PX, EXAT and PXAT. */
    public enum Unit {
        NONE(""),
        EX("ex"),
        PX("px"),
        EXAT("exat"),
        PXAT("pxat");

        private static final Unit[] WORDS = {EX, PX, EXAT, PXAT};

        private final String word;

        Unit(String word) {
            this.word = word;
        }

        /** The unit that an argument names, or NONE. */
        public static Unit of(Call call, int index) {
            for (Unit unit : WORDS) {
                if (call.is(index, unit.word)) {
                    return unit;
                }
            }
            return NONE;
        }

        /** Whether the argument is a Unix time and not a duration. */
        public boolean isAbsolute() {
            return this == EXAT || this == PXAT;
        }

        /**
         * Parses an argument into an expiration time in Unix milliseconds.
         *
         * @param command the command name for the error message
         * @throws CommandException if the argument is not a positive integer or the result overflows 64 bits
         */
        public long dueMillis(Call call, int index, String command) {
            long time = call.integer(index);
            boolean seconds = this == EX || this == EXAT;
            if (time <= 0 || (seconds && time > Long.MAX_VALUE / MILLIS)) {
                throw invalid(command);
            }
            long millis = seconds ? time * MILLIS : time;
            if (!isAbsolute()) {
                millis += call.batch().nowMillis();
                if (millis <= 0) {
                    throw invalid(command);
                }
            }
            return millis;
        }
    }

    /** Error for an invalid expiration time. */
    public static CommandException invalid(String command) {
        return new CommandException("ERR invalid expire time in '" + command + "' command");
    }
}
