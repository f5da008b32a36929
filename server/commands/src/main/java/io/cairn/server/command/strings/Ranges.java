package io.cairn.server.command.strings;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.string.Strings;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Reply;

/**
 * The commands on ranges of a string. In a large value they access only the affected chunks.
 *
 * <p><i>Immutable.</i>
 */
final class Ranges {
    private static final Reply EMPTY = Reply.bulk(new byte[0]);

    private Ranges() {}

    static Reply append(Call call) {
        byte[] row = call.write(1, ValueType.STRING);
        byte[] more = call.arg(2);
        call.changed();
        if (row == null) {
            Strings.set(call.batch(), call.db(), call.arg(1), more, MetaRow.NO_EXPIRY);
            call.notify(Event.STRING, "append", call.arg(1));
            return Reply.integer(more.length);
        }
        long length = Strings.length(row);
        requireLength(call, length, more.length);
        Strings.writeRange(call.batch(), call.db(), call.arg(1), row, length, more);
        call.notify(Event.STRING, "append", call.arg(1));
        return Reply.integer(length + more.length);
    }

    static Reply strlen(Call call) {
        byte[] row = Call.require(call.batch().readHead(call.db(), call.arg(1)), ValueType.STRING);
        return Reply.integer(row == null ? 0 : Strings.length(row));
    }

    static Reply getrange(Call call) {
        long start = call.integer(2);
        long end = call.integer(3);
        byte[] row = call.read(1, ValueType.STRING);
        if (row == null || (start < 0 && end < 0 && start > end)) {
            return EMPTY;
        }
        long length = Strings.length(row);
        start = Math.max(start < 0 ? length + start : start, 0);
        end = Math.min(Math.max(end < 0 ? length + end : end, 0), length - 1);
        if (start > end || length == 0) {
            return EMPTY;
        }
        int wanted = Math.toIntExact(end - start + 1);
        if (MetaRow.inRows(row)) {
            return Reply.bulk(Strings.readRange(call.batch(), row, start, wanted));
        }
        int from = MetaRow.payloadStart(row) + (int) start;
        return new Reply.Bulk(row, from, from + wanted);
    }

    static Reply setrange(Call call) {
        long offset = call.integer(2);
        if (offset < 0) {
            throw new CommandException("ERR offset is out of range");
        }
        byte[] row = call.write(1, ValueType.STRING);
        byte[] part = call.arg(3);
        long length = row == null ? 0 : Strings.length(row);
        if (part.length == 0) {
            return Reply.integer(length);
        }
        requireLength(call, offset, part.length);
        Strings.writeRange(call.batch(), call.db(), call.arg(1), row, offset, part);
        call.notify(Event.STRING, "setrange", call.arg(1));
        call.changed();
        return Reply.integer(Math.max(length, offset + part.length));
    }

    /** Enforces the maximum string size. Commands from a primary are exempt. */
    private static void requireLength(Call call, long length, int more) {
        if (length > call.batch().limits().stringMaxBytes() - more
                && !call.batch().mode().isStreaming()) {
            throw new CommandException("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
        }
    }
}
