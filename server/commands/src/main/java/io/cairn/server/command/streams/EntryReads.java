package io.cairn.server.command.streams;

import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.RO;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import java.util.List;

/**
 * Stream commands that read entries.
 *
 * <p><i>Immutable.</i>
 */
final class EntryReads {
    private EntryReads() {}

    static List<Command> commands() {
        KeySpec read = KeySpec.one(1, RO, ACCESS);
        return List.of(
                StreamCalls.declare("xlen", 2, EntryReads::xlen, Flag.READONLY, Flag.FAST)
                        .keys(KeySpec.one(1, RO))
                        .build(),
                StreamCalls.declare("xrange", -4, call -> range(call, false), Flag.READONLY)
                        .keys(read)
                        .build(),
                StreamCalls.declare("xrevrange", -4, call -> range(call, true), Flag.READONLY)
                        .keys(read)
                        .build(),
                StreamCalls.declare("xread", -4, StreamRead::run, Flag.READONLY, Flag.BLOCKING, Flag.MOVABLEKEYS)
                        .keys(KeySpec.half("STREAMS", 1, RO, ACCESS))
                        .build());
    }

    private static Reply xlen(Call call) {
        StoredStream stream = StreamCalls.read(call, 1);
        return stream == null ? Reply.ZERO : Reply.integer(stream.length());
    }

    private static Reply range(Call call, boolean reverse) {
        StreamId start = Ids.start(call.arg(reverse ? 3 : 2));
        StreamId end = Ids.end(call.arg(reverse ? 2 : 3));
        long count = -1;
        for (int i = 4; i < call.count(); i += 2) {
            if (!call.is(i, "count") || i + 1 == call.count()) {
                throw CommandException.syntax();
            }
            count = Math.max(0, call.integer(i + 1));
        }
        StoredStream stream = StreamCalls.read(call, 1);
        if (stream == null) {
            return Reply.EMPTY_ARRAY;
        }
        if (count == 0) {
            return Reply.NULL_ARRAY;
        }
        return Reply.array(StreamCalls.entries(call, stream, start, end, reverse, count));
    }
}
