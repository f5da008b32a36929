package io.cairn.server.command.sortedsets;

import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.DELETE;
import static io.cairn.server.command.KeySpec.Access.RW;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.batch.HeapReservation;
import io.cairn.engine.keyspace.event.Event;
import io.cairn.engine.types.element.Scored;
import io.cairn.engine.types.zset.ScoredCursor;
import io.cairn.engine.types.zset.SortedSetEdit;
import io.cairn.engine.types.zset.SortedSets;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Numbers;
import io.cairn.server.command.Reply;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Commands that remove and return the members of lowest or highest score.
 *
 * <p><i>Immutable.</i>
 */
final class Pops {
    static final byte[] ZPOPMIN = "ZPOPMIN".getBytes(StandardCharsets.US_ASCII);
    static final byte[] ZPOPMAX = "ZPOPMAX".getBytes(StandardCharsets.US_ASCII);

    /** A replayed pop of more members removes a range instead, which keeps only some of them on the heap. */
    private static final int REPLAYED_MAX = 32;

    private Pops() {}

    static List<Command> commands() {
        KeySpec popped = KeySpec.one(1, RW, ACCESS, DELETE);
        return List.of(
                SortedSetCalls.declare("zpopmin", -2, call -> pop(call, false), Flag.WRITE, Flag.FAST)
                        .keys(popped)
                        .build(),
                SortedSetCalls.declare("zpopmax", -2, call -> pop(call, true), Flag.WRITE, Flag.FAST)
                        .keys(popped)
                        .build(),
                SortedSetCalls.declare("zmpop", -4, Pops::zmpop, Flag.WRITE, Flag.MOVABLEKEYS)
                        .logs("ZPOPMIN key count", "ZPOPMAX key count")
                        .keys(KeySpec.count(1, RW, ACCESS, DELETE))
                        .build());
    }

    private static Reply pop(Call call, boolean highest) {
        if (call.count() > 3) {
            throw CommandException.syntax();
        }
        boolean counted = call.count() == 3;
        long count = counted ? call.atLeast(2, 0, "value is out of range, must be positive") : 1;
        byte[] row = call.write(1, ValueType.ZSET);
        if (row == null || count == 0) {
            return Reply.EMPTY_ARRAY;
        }
        if (count > REPLAYED_MAX && !call.needsReply()) {
            return discard(call, row, highest, count);
        }
        List<Scored> removed = remove(call, call.arg(1), row, highest, count);
        call.changed(removed.size());
        return reply(removed, counted && call.isResp3());
    }

    private static Reply discard(Call call, byte[] row, boolean highest, long count) {
        long size = SortedSets.size(row);
        if (count >= size) {
            call.batch().set(call.db(), call.arg(1), null);
        } else {
            long first = highest ? size - count : 0;
            RangeRemovals.removeRange(call, call.arg(1), row, new Range.ByRank(first, first + count - 1, false));
        }
        notifyPopped(call, call.arg(1), highest);
        call.changed(Math.min(count, size));
        return Reply.EMPTY_ARRAY;
    }

    /** {@link #remove} has reserved the heap for this reply. */
    private static Reply reply(List<Scored> popped, boolean nested) {
        List<Reply> items = new ArrayList<>();
        for (Scored scored : popped) {
            List<Reply> pair = List.of(SortedSetCalls.bulk(scored), Reply.real(scored.score()));
            if (nested) {
                items.add(Reply.array(pair));
            } else {
                items.addAll(pair);
            }
        }
        return Reply.array(items);
    }

    private static Reply zmpop(Call call) {
        Reply reply = MultiPop.parse(call, 1).run(call);
        return reply == null ? Reply.NULL_ARRAY : reply;
    }

    /** The arguments of ZMPOP and BZMPOP: pop up to {@code count} members from the first non-empty sorted set. */
    record MultiPop(List<byte[]> keys, boolean highest, long count) {
        /** Parses the arguments starting at {@code numkeys}. */
        static MultiPop parse(Call call, int at) {
            long keys = call.atLeast(at, 1, "numkeys should be greater than 0");
            if (keys >= call.count() - at - 1) {
                throw CommandException.syntax();
            }
            int where = (int) keys + at + 1;
            boolean highest = call.is(where, "max");
            if (!highest && !call.is(where, "min")) {
                throw CommandException.syntax();
            }
            long count = 0;
            for (int i = where + 1; i < call.count(); i += 2) {
                if (count != 0 || !call.is(i, "count") || i + 1 == call.count()) {
                    throw CommandException.syntax();
                }
                count = call.atLeast(i + 1, 1, "count should be greater than 0");
            }
            return new MultiPop(Arrays.asList(call.args()).subList(at + 1, where), highest, Math.max(count, 1));
        }

        /** Returns the reply, or null if none of the sorted sets exists. */
        @Nullable
        Reply run(Call call) {
            for (byte[] key : keys) {
                byte[] row = Call.require(call.batch().write(call.db(), key), ValueType.ZSET);
                if (row != null) {
                    return run(call, key, row);
                }
            }
            return null;
        }

        private Reply run(Call call, byte[] key, byte[] row) {
            List<Scored> popped = remove(call, key, row, highest, count);
            call.propagate(highest ? ZPOPMAX : ZPOPMIN, key, Numbers.bytes(popped.size()));
            call.changed(popped.size());
            return Reply.array(List.of(Reply.bulk(key), reply(popped, true)));
        }
    }

    static List<Scored> remove(Call call, byte[] key, byte[] row, boolean highest, long count) {
        call.batch().needs().requireHeapForChunks(Math.min(count, SortedSets.size(row)));
        if (count >= SortedSets.size(row)) {
            List<Scored> all = all(call, row, highest);
            call.batch().set(call.db(), key, null);
            notifyPopped(call, key, highest);
            return all;
        }
        SortedSetEdit edit = new SortedSetEdit(call.batch(), call.db(), key, row);
        List<Scored> popped = edit.pop(highest, (int) count);
        edit.finish();
        notifyPopped(call, key, highest);
        return popped;
    }

    private static List<Scored> all(Call call, byte[] row, boolean highest) {
        long size = SortedSets.size(row);
        HeapReservation heap = call.batch().needs().gather(size);
        List<Scored> all = new ArrayList<>((int) size);
        try (ScoredCursor members = SortedSets.byRank(call.batch(), row, 0, size - 1, highest)) {
            while (members.next()) {
                Scored member = members.current();
                heap.add(member.end() - member.start());
                all.add(member);
            }
        }
        return all;
    }

    private static void notifyPopped(Call call, byte[] key, boolean highest) {
        call.notifyTaken(Event.SORTED_SET, highest ? "zpopmax" : "zpopmin", key);
    }
}
