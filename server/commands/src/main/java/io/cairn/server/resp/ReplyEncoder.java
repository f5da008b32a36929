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
        boolean resp2 = protocol == 2;
        switch (reply) { // tests the cases in order, so the frequent ones are first
            case Reply.Bulk bulk -> writeBulk(out, bulk.bytes(), bulk.from(), bulk.to());
            case Reply.Simple simple -> {
                if (simple == Reply.OK) {
                    out.put(OK);
                } else {
                    writeLine(out, '+', simple.text());
                }
            }
            case Reply.Int integer -> out.header(':', integer.value());
            case Reply.Null _ -> out.put(resp2 ? NULL_2 : NULL_3);
            case Reply.Array array -> writeAll(out, '*', array.items(), protocol);
            case Reply.Error error -> writeLine(out, '-', error.text());
            case Reply.NullArray _ -> out.put(resp2 ? NULL_ARRAY_2 : NULL_3);
            case Reply.Pairs pairs -> {
                out.header(
                        resp2 ? '*' : '%',
                        resp2 ? pairs.items().size() : pairs.items().size() / 2);
                pairs.items().forEach(item -> write(out, item, protocol));
            }
            case Reply.Members members -> writeAll(out, resp2 ? '*' : '~', members.items(), protocol);
            case Reply.Push push -> writeAll(out, resp2 ? '*' : '>', push.items(), protocol);
            case Reply.Real real -> writeDouble(out, Doubles.format(real.value()), resp2);
            case Reply.Decimal decimal -> writeDouble(out, decimal.digits(), resp2);
            case Reply.Bool bool -> writeBool(out, bool.value(), resp2);
            case Reply.BigNumber number -> writeBigNumber(out, number.digits(), resp2);
            case Reply.Verbatim verbatim -> writeVerbatim(out, verbatim, resp2);
            case Reply.Several several -> several.items().forEach(item -> write(out, item, protocol));
            case Reply.Silent _ -> {}
        }
    }

    private static void writeAll(ReplyBuffer out, char type, List<? extends Reply> items, int protocol) {
        out.header(type, items.size());
        for (int i = 0; i < items.size(); i++) {
            Reply item = items.get(i);
            if (item instanceof Reply.Bulk bulk) { // the switch is too large to be inlined into this loop
                writeBulk(out, bulk.bytes(), bulk.from(), bulk.to());
            } else {
                write(out, item, protocol);
            }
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

    private static void writeBool(ReplyBuffer out, boolean value, boolean resp2) {
        if (resp2) {
            out.header(':', value ? 1 : 0);
        } else {
            writeLine(out, '#', value ? "t" : "f");
        }
    }

    private static void writeBigNumber(ReplyBuffer out, String digits, boolean resp2) {
        if (resp2) {
            byte[] bytes = TextBytes.bytes(digits);
            writeBulk(out, bytes, 0, bytes.length);
        } else {
            writeLine(out, '(', digits);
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
