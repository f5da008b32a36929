package io.cairn.server.command.sortedsets;

import static io.cairn.server.command.KeySpec.Access.DELETE;
import static io.cairn.server.command.KeySpec.Access.RW;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.keyspace.batch.Slices;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.element.Scored;
import io.cairn.engine.types.zset.ScoredCursor;
import io.cairn.engine.types.zset.SortedSetEdit;
import io.cairn.engine.types.zset.SortedSets;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.Flag;
import io.cairn.server.command.Handler;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Commands that remove a range of members.
 *
 * <p><i>Immutable.</i>
 */
final class RangeRemovals {
    /** The length of a range is not known in advance. One that reaches this many members may cover the whole set. */
    private static final int LONG_RANGE_MEMBERS = 1024;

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
        long removed = row == null ? 0 : removeRange(call, call.arg(1), row, range);
        if (removed > 0) {
            call.notifyTaken(Event.SORTED_SET, event, call.arg(1));
            call.changed(removed);
        }
        return Reply.integer(removed);
    }

    /** Removes any number of members, and returns that number. They are logged if the range is not certain. */
    static long removeRange(Call call, byte[] key, byte[] first, Range whole) {
        CommandBatch batch = call.batch();
        boolean isLogged = !batch.mode().isStreaming() && !whole.isCertain(batch, first);
        HeapReservation logged = batch.needs().gather(0);
        Slices slices = new Slices(batch);
        Range range = whole;
        long removed = 0;
        for (byte[] row = first; ; row = Objects.requireNonNull(batch.write(call.db(), key))) {
            List<Scored> members = new ArrayList<>();
            boolean hasMore;
            try (ScoredCursor cursor = range.open(batch, row, 0)) {
                while ((hasMore = cursor.next()) && !(slices.isFull() && MetaRow.inRows(row))) {
                    Scored member = cursor.current();
                    members.add(member);
                    if (members.size() == LONG_RANGE_MEMBERS) {
                        long abandoned = removed == 0 ? removeByCopy(call, key, row, range, members.get(0)) : 0;
                        if (abandoned > 0) {
                            return abandoned;
                        }
                        batch.needs().expectRows(2 * SortedSets.size(row));
                    }
                    slices.add(member.member().length);
                }
            }
            if (members.isEmpty()) {
                return removed;
            }
            SortedSetEdit edit = new SortedSetEdit(batch, call.db(), key, row);
            edit.removeAll(members);
            edit.finish();
            removed += members.size();
            if (isLogged) {
                members.forEach(member -> logged.addNew(member.member().length));
                SortedSetEffects.removed(call, key, members);
            }
            if (!hasMore) {
                return removed;
            }
            range = range.rest(SortedSets.size(row));
            slices.next();
        }
    }

    /** Removes a range that covers nearly all of a large set, and returns its length. Otherwise it only returns 0. */
    private static long removeByCopy(Call call, byte[] key, byte[] row, Range range, Scored lowest) {
        long count = range.ascendingCount(call.batch(), row);
        SortedSetEdit edit = new SortedSetEdit(call.batch(), call.db(), key, row);
        if (!edit.removeByCopy(lowest, count)) {
            return 0;
        }
        edit.finish();
        return count;
    }
}
