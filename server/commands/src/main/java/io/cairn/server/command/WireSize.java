package io.cairn.server.command;

import java.util.List;

/**
 * How many bytes requests and replies are on the wire.
 *
 * <p><i>Immutable.</i>
 */
public final class WireSize {
    /** Type and end of a line. */
    private static final int LINE_BYTES = 3;

    private static final int END_BYTES = 2;

    private WireSize() {}

    /** Of a request. */
    public static long of(byte[][] args) {
        long bytes = header(args.length);
        for (byte[] arg : args) {
            bytes += string(arg.length);
        }
        return bytes;
    }

    /** Of a reply, in RESP2. What is no text, integer or list of them counts as one digit: none is large. */
    public static long of(Reply reply) {
        if (reply instanceof Reply.Bulk bulk) {
            return string(bulk.to() - bulk.from());
        } else if (reply instanceof Reply.Int integer) {
            return header(integer.value());
        } else if (reply instanceof Reply.Simple simple) {
            return (long) simple.text().length() + LINE_BYTES;
        } else if (reply instanceof Reply.Array array) {
            return items(array.items());
        } else if (reply instanceof Reply.Pairs pairs) {
            return items(pairs.items());
        } else if (reply instanceof Reply.Members members) {
            return items(members.items());
        } else if (reply instanceof Reply.Verbatim verbatim) {
            return string(verbatim.text().length);
        }
        return header(0);
    }

    private static long items(List<? extends Reply> items) {
        long bytes = header(items.size());
        for (Reply item : items) {
            bytes += of(item);
        }
        return bytes;
    }

    private static long string(int length) {
        return header(length) + length + END_BYTES;
    }

    private static long header(long number) {
        long digits = number < 0 ? 2 : 1;
        for (long rest = number / 10; rest != 0; rest /= 10) {
            digits++;
        }
        return digits + LINE_BYTES;
    }
}
