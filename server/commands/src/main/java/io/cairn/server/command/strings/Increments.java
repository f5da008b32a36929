package io.cairn.server.command.strings;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.string.Strings;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.LongDouble;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The commands that increment and decrement numeric strings.
 *
 * <p><i>Immutable.</i>
 */
final class Increments {
    private static final byte[] SET = "SET".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] KEEPTTL = "KEEPTTL".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] ZERO = {'0'};
    private static final int NUMBER_MAX_BYTES = 5 * 1024;

    private Increments() {}

    static Reply incrby(Call call, long increment) {
        byte[] row = call.write(1, ValueType.STRING);
        long before = Numbers.parseLong(number(row));
        long after = before + increment;
        if (((before ^ after) & (increment ^ after)) < 0) {
            throw new CommandException("ERR increment or decrement would overflow");
        }
        set(call, row, Numbers.bytes(after), Encoding.INT);
        call.notify(Event.STRING, "incrby", call.arg(1));
        call.changed();
        return Reply.integer(after);
    }

    static Reply decrby(Call call) {
        long decrement = call.integer(2);
        // Redis before 7.0 accepts the smallest long, whose negation overflows to itself, as in Java.
        if (decrement == Long.MIN_VALUE && !call.batch().mode().isStreaming()) {
            throw new CommandException("ERR decrement would overflow");
        }
        return incrby(call, -decrement);
    }

    static Reply incrbyfloat(Call call) {
        byte[] row = call.write(1, ValueType.STRING);
        byte[] sum = LongDouble.sum(number(row), call.arg(2));
        set(call, row, sum, encodingOfFloat(sum));
        call.notify(Event.STRING, "incrbyfloat", call.arg(1));
        call.propagate(SET, call.arg(1), sum, KEEPTTL);
        return Reply.bulk(sum);
    }

    static Encoding encodingOfFloat(byte[] text) {
        return text.length <= 44 ? Encoding.EMBSTR : Encoding.RAW;
    }

    /** The value to parse: "0" for a missing key, or an invalid placeholder if it is too long to be a number. */
    static byte[] number(byte @Nullable [] row) {
        if (row == null) {
            return ZERO;
        }
        return MetaRow.inRows(row) ? new byte[NUMBER_MAX_BYTES] : MetaRow.payload(row);
    }

    private static void set(Call call, byte @Nullable [] row, byte[] number, Encoding encoding) {
        long expireAtMillis = row == null ? MetaRow.NO_EXPIRY : MetaRow.expireAtMillis(row);
        Strings.set(call.batch(), call.db(), call.arg(1), number, encoding, expireAtMillis);
    }
}
