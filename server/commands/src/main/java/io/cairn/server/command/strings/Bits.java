package io.cairn.server.command.strings;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.string.Strings;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * SETBIT, GETBIT and helpers for the other bitmap commands. In a large value they access only the affected chunk.
 *
 * <p>Bit 0 is the most significant bit of the first byte.
 *
 * <p><i>Immutable.</i>
 */
final class Bits {
    private Bits() {}

    static Reply setbit(Call call) {
        long offset = offset(call, call.arg(2));
        long bit = Numbers.parseLongOr(call.arg(3), -1);
        if (bit != 0 && bit != 1) {
            throw new CommandException("ERR bit is not an integer or out of range");
        }
        byte[] row = call.write(1, ValueType.STRING);
        long at = offset >> 3;
        int mask = mask(offset);
        int before = read(call, row, at, 1)[0];
        int after = bit == 1 ? before | mask : before & ~mask;
        if (row != null && at < Strings.length(row) && after == before) {
            makeRaw(call, row);
        } else {
            Strings.writeRange(call.batch(), call.db(), call.arg(1), row, at, new byte[] {(byte) after});
            call.notify(Event.STRING, "setbit", call.arg(1));
            call.changed();
        }
        return Reply.integer((before & mask) != 0);
    }

    static Reply getbit(Call call) {
        long offset = offset(call, call.arg(2));
        byte[] row = call.read(1, ValueType.STRING);
        return Reply.integer((read(call, row, offset >> 3, 1)[0] & mask(offset)) != 0);
    }

    private static int mask(long offset) {
        return 0x80 >>> (int) (offset & 7);
    }

    /** Parses a bit offset. Commands from a primary are exempt from the local size limit. */
    static long offset(Call call, byte[] text) {
        return requireOffset(call, Numbers.parseLongOr(text, -1));
    }

    /** Returns the offset, or throws if it is negative or exceeds the maximum string size. */
    static long requireOffset(Call call, long offset) {
        if (offset < 0
                || (offset >> 3 >= call.batch().limits().stringMaxBytes()
                        && !call.batch().mode().isStreaming())) {
            throw new CommandException("ERR bit offset is not an integer or out of range");
        }
        return offset;
    }

    /** Reads {@code length} bytes at {@code from}, padded with zeros past the end of the value. */
    static byte[] read(Call call, byte @Nullable [] row, long from, int length) {
        long available = row == null ? 0 : Math.min(length, Strings.length(row) - from);
        if (row == null || available <= 0) {
            return new byte[length];
        }
        byte[] bytes = Strings.readRange(call.batch(), row, from, (int) available);
        return bytes.length == length ? bytes : Arrays.copyOf(bytes, length);
    }

    /**
     * Switches the value to the raw encoding, as a write does even if it changes no bit. This is not logged, so a
     * replica may report a different encoding.
     */
    static void makeRaw(Call call, byte[] row) {
        if (MetaRow.encoding(row) != Encoding.RAW) {
            call.batch().amend(call.db(), call.arg(1), Strings.raw(row));
        }
    }
}
