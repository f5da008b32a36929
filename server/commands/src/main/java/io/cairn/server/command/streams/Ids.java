package io.cairn.server.command.streams;

import io.cairn.engine.entry.StreamId;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Parses stream IDs as Redis does.
 *
 * <p>An ID is {@code millis} or {@code millis-sequence}. Each number is first parsed strictly and, if that fails, like
 * C's strtoull, which allows leading whitespace, a sign and leading zeros. Anything after a zero byte is ignored.
 *
 * <p><i>Immutable.</i>
 */
final class Ids {
    private static final int LENGTH_MAX = 127;

    private Ids() {}

    /** Parses an ID. A missing sequence number is 0. */
    static StreamId strict(byte[] arg) {
        return parse(arg, 0, true);
    }

    /** Like {@link #strict}, but also accepts - and + for the smallest and the largest ID. */
    static StreamId lenient(byte[] arg, long missingSequence) {
        return parse(arg, missingSequence, false);
    }

    /** Parses an ID, or returns null if it is invalid. */
    static @Nullable StreamId strictOrNull(byte[] arg) {
        return parseOrNull(cString(arg), 0, true);
    }

    /** The millis of {@code millis-*}, or null if the argument has another form. */
    static @Nullable Long millisOfAny(byte[] arg) {
        byte[] text = cString(arg);
        int dash = indexOf(text, '-');
        if (arg.length > LENGTH_MAX || dash < 0 || text.length != dash + 2 || text[dash + 1] != '*') {
            return null;
        }
        return Numbers.parseUnsignedOrNull(Arrays.copyOf(text, dash));
    }

    /** Parses the start of an interval. A leading {@code (} makes it exclusive. */
    static StreamId start(byte[] arg) {
        boolean excluded = isExcluded(arg);
        StreamId id = excluded ? strict(rest(arg)) : lenient(arg, 0);
        if (excluded && id.isLast()) {
            throw new CommandException("ERR invalid start ID for the interval");
        }
        return excluded ? id.next() : id;
    }

    /** Parses the end of an interval. A leading {@code (} makes it exclusive. */
    static StreamId end(byte[] arg) {
        boolean excluded = isExcluded(arg);
        StreamId id = excluded ? parse(rest(arg), -1, true) : lenient(arg, -1);
        if (excluded && id.isZero()) {
            throw new CommandException("ERR invalid end ID for the interval");
        }
        return excluded ? id.previous() : id;
    }

    private static boolean isExcluded(byte[] arg) {
        return arg.length > 1 && arg[0] == '(';
    }

    private static byte[] rest(byte[] arg) {
        return Arrays.copyOfRange(arg, 1, arg.length);
    }

    private static StreamId parse(byte[] arg, long missingSequence, boolean strict) {
        StreamId id = arg.length > LENGTH_MAX ? null : parseOrNull(cString(arg), missingSequence, strict);
        if (id == null) {
            throw new CommandException("ERR Invalid stream ID specified as stream command argument");
        }
        return id;
    }

    private static @Nullable StreamId parseOrNull(byte[] text, long missingSequence, boolean strict) {
        if (text.length > LENGTH_MAX) {
            return null;
        }
        if (text.length == 1 && (text[0] == '-' || text[0] == '+')) {
            return strict ? null : text[0] == '-' ? StreamId.ZERO : StreamId.LAST;
        }
        int dash = indexOf(text, '-');
        Long millis = Numbers.parseUnsignedOrNull(dash < 0 ? text : Arrays.copyOf(text, dash));
        Long sequence = dash < 0
                ? Long.valueOf(missingSequence)
                : Numbers.parseUnsignedOrNull(Arrays.copyOfRange(text, dash + 1, text.length));
        return millis == null || sequence == null ? null : new StreamId(millis, sequence);
    }

    private static byte[] cString(byte[] arg) {
        int end = indexOf(arg, 0);
        return end < 0 ? arg : Arrays.copyOf(arg, end);
    }

    private static int indexOf(byte[] text, int wanted) {
        for (int i = 0; i < text.length; i++) {
            if (text[i] == wanted) {
                return i;
            }
        }
        return -1;
    }
}
