package io.cairn.server.command;

import java.util.List;

/**
 * Computes the encoded size of requests and replies.
 *
 * <p><i>Immutable.</i>
 */
public final class WireSize {
    /** The type byte and CRLF. */
    private static final int LINE_BYTES = 3;

    private static final int END_BYTES = 2;

    private WireSize() {}

    /** The size of a request in bytes. */
    public static long of(byte[][] args) {
        long bytes = header(args.length);
        for (byte[] arg : args) {
            bytes += string(arg.length);
        }
        return bytes;
    }

    /**
     * The size of a reply in RESP2. Types other than strings, integers and aggregates are small and count as one digit.
     */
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
        if (number >= 0 && number < 1000) {
            return (long) LINE_BYTES + (number < 10 ? 1 : number < 100 ? 2 : 3);
        }
        long digits = number < 0 ? 2 : 1;
        for (long rest = number / 10; rest != 0; rest /= 10) {
            digits++;
        }
        return digits + LINE_BYTES;
    }
}
