package io.cairn.server.command.streams;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.types.stream.PendingEntry;
import io.cairn.engine.types.stream.StoredStream;
import io.cairn.engine.types.stream.StreamGroup;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;

/**
 * XNACK, which takes pending entries from their consumers so that any consumer can claim them at once.
 *
 * <p><i>Immutable.</i>
 */
final class Nacks {
    private Nacks() {}

    /** The effect on an entry's delivery count. */
    private enum Mode {
        SILENT,
        FAIL,
        FATAL;

        static Mode parse(Call call) {
            if (call.is(3, "silent")) {
                return SILENT;
            }
            if (call.is(3, "fail")) {
                return FAIL;
            }
            if (call.is(3, "fatal")) {
                return FATAL;
            }
            throw new CommandException("ERR mode must be SILENT, FAIL, or FATAL");
        }

        long deliveries(long before) {
            return switch (this) {
                case SILENT -> Math.max(0, before - 1);
                case FAIL -> before;
                case FATAL -> Long.MAX_VALUE;
            };
        }
    }

    /** The arguments after the mode. {@code deliveries} is -1 without RETRYCOUNT. */
    private record Options(List<StreamId> ids, long deliveries, boolean force) {
        static Options parse(Call call) {
            int first = 0;
            long count = 0;
            long deliveries = -1;
            boolean force = false;
            for (int at = 4; at < call.count(); at++) {
                boolean more = at + 1 < call.count();
                if (call.is(at, "ids") && more) {
                    count = Numbers.parseLongOr(call.arg(at + 1), 0);
                    first = at + 2;
                    require(count > 0 && count <= Integer.MAX_VALUE, "ERR numids must be a positive integer");
                    require(count <= call.count() - first, "ERR number of IDs doesn't match numids");
                    at += 1 + (int) count;
                } else if (call.is(at, "retrycount") && more) {
                    deliveries = call.integer(++at);
                    require(deliveries >= 0, "ERR Invalid RETRYCOUNT value, must be >= 0");
                } else if (call.is(at, "force")) {
                    force = true;
                } else {
                    throw new CommandException(
                            "ERR Unrecognized XNACK option '" + StreamCalls.text(call.arg(at)) + "'");
                }
            }
            require(count > 0, "ERR syntax error, expected IDS keyword");
            List<StreamId> ids = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                ids.add(Ids.strict(call.arg(first + i)));
            }
            return new Options(ids, deliveries, force);
        }

        private static void require(boolean holds, String error) {
            if (!holds) {
                throw new CommandException(error);
            }
        }
    }

    static Reply xnack(Call call) {
        StoredStream stream = StreamCalls.read(call, 1);
        StreamGroup group = stream == null ? null : stream.group(call.arg(2));
        if (stream == null || group == null) {
            throw StreamCalls.noGroup(call.arg(1), call.arg(2), "");
        }
        Mode mode = Mode.parse(call);
        Options options = Options.parse(call);
        long nacked = 0;
        for (StreamId id : options.ids()) {
            PendingEntry before = group.pending(id);
            if (before != null || (options.force() && stream.contains(id))) {
                long deliveries = mode.deliveries(before == null ? 0 : before.deliveries());
                group.nack(before, id, options.deliveries() < 0 ? deliveries : options.deliveries());
                nacked++;
            }
        }
        if (nacked > 0) {
            group.store();
            stream.amend(call.db(), call.arg(1)); // serves the readers that are blocked with CLAIM
            call.changed(nacked);
        }
        return Reply.integer(nacked);
    }
}
