package io.cairn.server.command.sortedsets;

import static io.cairn.server.command.KeySpec.Access.DELETE;
import static io.cairn.server.command.KeySpec.Access.RW;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.element.Scored;
import io.cairn.engine.types.zset.ScoredCursor;
import io.cairn.engine.types.zset.SortedSetEdit;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;

/**
 * Commands that remove a range of members.
 *
 * <p><i>Immutable.</i>
 */
final class RangeRemovals {
    private RangeRemovals() {}

    static List<Command> commands() {
        return List.of(
                declare("zremrangebyrank", call -> remove(call, "zremrangebyrank", Range.ranks(call, 2, 3, false)))
                        .build(),
                declare("zremrangebyscore", call -> remove(call, "zremrangebyscore", Range.scores(call, 2, 3, false)))
                        .build(),
                declare("zremrangebylex", call -> remove(call, "zremrangebylex", Range.members(call, 2, 3, false)))
                        .logs(Command.AS_CALLED, SortedSetEffects.REMOVED)
                        .build());
    }

    private static Command.Builder declare(String name, Handler handler) {
        return SortedSetCalls.declare(name, 4, handler, Flag.WRITE).keys(KeySpec.one(1, RW, DELETE));
    }

    private static Reply remove(Call call, String event, Range range) {
        byte[] row = call.write(1, ValueType.ZSET);
        if (row == null) {
            return Reply.ZERO;
        }
        List<Scored> members = new ArrayList<>();
        try (ScoredCursor cursor = range.open(call.batch(), row, 0)) {
            while (cursor.next()) {
                members.add(cursor.current());
            }
        }
        if (members.isEmpty()) {
            return Reply.ZERO;
        }
        boolean certain = range.isCertain(call.batch(), row);
        SortedSetEdit edit = new SortedSetEdit(call.batch(), call.db(), call.arg(1), row);
        edit.removeAll(members);
        edit.finish();
        call.notifyTaken(Event.SORTED_SET, event, call.arg(1));
        if (!certain) {
            SortedSetEffects.removed(call, call.arg(1), members);
        }
        call.changed(members.size());
        return Reply.integer(members.size());
    }
}
