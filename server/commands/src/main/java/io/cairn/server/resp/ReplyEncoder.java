package io.cairn.server.resp;

import io.cairn.server.command.Doubles;
import io.cairn.server.command.Reply;
import io.cairn.server.command.TextBytes;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Encodes replies as RESP2 or RESP3.
 *
 * <p>For RESP2, the RESP3 types are converted as in Redis: maps and sets become arrays, doubles and verbatim strings
 * become bulk strings, and booleans become integers.
 *
 * <p><i>Immutable.</i>
 */
public final class ReplyEncoder {
    private static final byte[] OK = "+OK\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] NULL_2 = "$-1\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] NULL_ARRAY_2 = "*-1\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] NULL_3 = "_\r\n".getBytes(StandardCharsets.US_ASCII);

    private ReplyEncoder() {}

    /** Writes a reply for the RESP version {@code protocol}, 2 or 3. */
    public static void write(ReplyBuffer out, Reply reply, int protocol) {
        if (reply instanceof Reply.Bulk bulk) {
            writeBulk(out, bulk.bytes(), bulk.from(), bulk.to());
        } else if (reply == Reply.OK) {
            out.put(OK);
        } else if (reply instanceof Reply.Int integer) {
            out.header(':', integer.value());
        } else if (reply instanceof Reply.Null) {
            out.put(protocol == 2 ? NULL_2 : NULL_3);
        } else if (reply instanceof Reply.Array array) {
            writeAll(out, '*', array.items(), protocol);
        } else {
            writeRare(out, reply, protocol);
        }
    }

    private static void writeRare(ReplyBuffer out, Reply reply, int protocol) {
        boolean resp2 = protocol == 2;
        if (reply instanceof Reply.Simple simple) {
            writeLine(out, '+', simple.text());
        } else if (reply instanceof Reply.Error error) {
            writeLine(out, '-', error.text());
        } else if (reply instanceof Reply.NullArray) {
            out.put(resp2 ? NULL_ARRAY_2 : NULL_3);
        } else if (reply instanceof Reply.Pairs pairs) {
            out.header(
                    resp2 ? '*' : '%',
                    resp2 ? pairs.items().size() : pairs.items().size() / 2);
            pairs.items().forEach(item -> write(out, item, protocol));
        } else if (reply instanceof Reply.Members members) {
            writeAll(out, resp2 ? '*' : '~', members.items(), protocol);
        } else if (reply instanceof Reply.Push push) {
            writeAll(out, resp2 ? '*' : '>', push.items(), protocol);
        } else if (reply instanceof Reply.Real real) {
            writeDouble(out, Doubles.format(real.value()), resp2);
        } else if (reply instanceof Reply.Decimal decimal) {
            writeDouble(out, decimal.digits(), resp2);
        } else if (reply instanceof Reply.Bool bool) {
            if (resp2) {
                out.header(':', bool.value() ? 1 : 0);
            } else {
                writeLine(out, '#', bool.value() ? "t" : "f");
            }
        } else if (reply instanceof Reply.BigNumber number) {
            if (resp2) {
                byte[] digits = TextBytes.bytes(number.digits());
                writeBulk(out, digits, 0, digits.length);
            } else {
                writeLine(out, '(', number.digits());
            }
        } else if (reply instanceof Reply.Verbatim verbatim) {
            writeVerbatim(out, verbatim, resp2);
        } else if (reply instanceof Reply.Several several) {
            several.items().forEach(item -> write(out, item, protocol));
        } else if (!(reply instanceof Reply.Silent)) {
            throw new IllegalArgumentException("no encoding for " + reply.getClass());
        }
    }

    private static void writeAll(ReplyBuffer out, char type, List<? extends Reply> items, int protocol) {
        out.header(type, items.size());
        for (int i = 0; i < items.size(); i++) {
            write(out, items.get(i), protocol);
        }
    }

    private static void writeBulk(ReplyBuffer out, byte[] bytes, int from, int to) {
        out.header('$', to - from);
        out.putString(bytes, from, to);
        out.endLine();
    }

    private static void writeDouble(ReplyBuffer out, byte[] digits, boolean resp2) {
        if (resp2) {
            writeBulk(out, digits, 0, digits.length);
        } else {
            out.put(',');
            out.put(digits);
            out.endLine();
        }
    }

    private static void writeVerbatim(ReplyBuffer out, Reply.Verbatim verbatim, boolean resp2) {
        byte[] text = verbatim.text();
        if (resp2) {
            writeBulk(out, text, 0, text.length);
            return;
        }
        out.header('=', text.length + 4L);
        writeText(out, verbatim.format());
        out.put(':');
        out.put(text);
        out.endLine();
    }

    private static void writeLine(ReplyBuffer out, char type, String text) {
        out.put(type);
        writeText(out, text);
        out.endLine();
    }

    /** Writes text on one line, replacing CR and LF with spaces as Redis does. */
    private static void writeText(ReplyBuffer out, String text) {
        byte[] bytes = TextBytes.bytes(text);
        for (int i = 0; i < bytes.length; i++) {
            if (bytes[i] == '\r' || bytes[i] == '\n') {
                bytes[i] = ' ';
            }
        }
        out.put(bytes);
    }
}
