package io.cairn.server.command.sortedsets;

import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.OW;
import static io.cairn.server.command.KeySpec.Access.RO;
import static io.cairn.server.command.KeySpec.Access.UPDATE;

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
import io.cairn.server.command.Handler;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * ZRANGE with all its options, the older commands that are special cases of it, and ZRANGESTORE.
 *
 * <p><i>Immutable.</i>
 */
final class RangeCommands {

    /** A stored result with more members is built in bulk instead of member by member. */
    private static final int EDITED_MAX = 1024;

    private RangeCommands() {}

    static List<Command> commands() {
        return List.of(
                read("zrange", call -> reply(call, new Options(call, 1, false, By.ANY, Direction.ANY)))
                        .build(),
                read("zrevrange", call -> reply(call, new Options(call, 1, false, By.RANK, Direction.DOWN)))
                        .build(),
                read("zrangebyscore", call -> reply(call, new Options(call, 1, false, By.SCORE, Direction.UP)))
                        .build(),
                read("zrevrangebyscore", call -> reply(call, new Options(call, 1, false, By.SCORE, Direction.DOWN)))
                        .build(),
                read("zrangebylex", call -> reply(call, new Options(call, 1, false, By.MEMBER, Direction.UP)))
                        .build(),
                read("zrevrangebylex", call -> reply(call, new Options(call, 1, false, By.MEMBER, Direction.DOWN)))
                        .build(),
                SortedSetCalls.declare("zrangestore", -5, RangeCommands::zrangestore, Flag.WRITE, Flag.DENYOOM)
                        .logs(Command.AS_CALLED, SortedSetEffects.DELETED, SortedSetEffects.STORED)
                        .keys(KeySpec.one(1, OW, UPDATE), KeySpec.one(2, RO, ACCESS))
                        .build());
    }

    private static Command.Builder read(String name, Handler handler) {
        return SortedSetCalls.declare(name, -4, handler, Flag.READONLY).keys(KeySpec.one(1, RO, ACCESS));
    }

    private enum By {
        ANY,
        RANK,
        SCORE,
        MEMBER
    }

    private enum Direction {
        ANY,
        UP,
        DOWN
    }

    /** The arguments after the source key. */
    private static final class Options {
        private final Range range;
        private By by;
        private Direction direction;
        private boolean withScores;
        private long offset;
        private long limit = -1;

        Options(Call call, int source, boolean store, By fixedBy, Direction fixedDirection) {
            by = fixedBy;
            direction = fixedDirection;
            for (int i = source + 3; i < call.count(); i++) {
                if (!store && call.is(i, "withscores")) {
                    withScores = true;
                } else if (call.is(i, "limit") && i + 2 < call.count()) {
                    offset = call.integer(i + 1);
                    limit = call.integer(i + 2);
                    i += 2;
                } else if (direction == Direction.ANY && call.is(i, "rev")) {
                    direction = Direction.DOWN;
                } else if (by == By.ANY && call.is(i, "bylex")) {
                    by = By.MEMBER;
                } else if (by == By.ANY && call.is(i, "byscore")) {
                    by = By.SCORE;
                } else {
                    throw CommandException.syntax();
                }
            }
            boolean byRank = by == By.ANY || by == By.RANK;
            if (limit != -1 && byRank) {
                throw new CommandException(
                        "ERR syntax error, LIMIT is only supported in combination with either " + "BYSCORE or BYLEX");
            }
            if (withScores && by == By.MEMBER) {
                throw new CommandException("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
            }
            boolean reverse = direction == Direction.DOWN;
            int first = source + 1;
            int second = source + 2;
            if (byRank) {
                offset = 0; // any LIMIT at this point has the count -1 and is ignored
                range = Range.ranks(call, first, second, reverse);
            } else if (by == By.SCORE) {
                range = Range.scores(call, reverse ? second : first, reverse ? first : second, reverse);
            } else {
                range = Range.members(call, reverse ? second : first, reverse ? first : second, reverse);
            }
        }

        void emit(Call call, byte[] row, Consumer<Scored> members) {
            if (offset < 0) {
                return;
            }
            try (ScoredCursor cursor = range.open(call.batch(), row, offset)) {
                for (long left = limit; left != 0 && cursor.next(); left--) {
                    members.accept(cursor.current());
                }
            }
        }
    }

    private static Reply reply(Call call, Options options) {
        byte[] row = call.read(1, ValueType.ZSET);
        if (row == null) {
            return Reply.EMPTY_ARRAY;
        }
        call.batch().countScan(call.db(), call.arg(1), row);
        SortedSetCalls.Members members = new SortedSetCalls.Members(call, options.withScores, call.isResp3());
        options.emit(call, row, members::add);
        return members.reply();
    }

    private static Reply zrangestore(Call call) {
        Options options = new Options(call, 2, true, By.ANY, Direction.ANY);
        byte[] row = Call.require(call.source(call.arg(2)), ValueType.ZSET);
        List<Scored> members = new ArrayList<>();
        if (row != null) {
            HeapReservation reservation = call.batch().needs().gather(0);
            options.emit(call, row, member -> {
                reservation.add(member.end() - member.start());
                members.add(member);
            });
        }
        boolean certain = row == null || options.range.isCertain(call.batch(), row);
        boolean replaces = call.batch().write(call.db(), call.arg(1)) != null;
        boolean counted = options.by != By.SCORE && options.by != By.MEMBER;
        Reply reply = store(call, "zrangestore", call.arg(1), members, counted ? members.size() : 0, 0);
        if (!certain) {
            SortedSetEffects.stored(call, call.arg(1), replaces, members);
        }
        return reply;
    }

    /** Replaces the value at a key with a new sorted set, or deletes the key if there are no members. */
    static Reply store(Call call, String event, byte[] key, List<Scored> members) {
        int longest = 0;
        for (Scored scored : members) {
            longest = Math.max(longest, scored.end() - scored.start());
        }
        return store(call, event, key, members, members.size(), longest);
    }

    /**
     * Stores a sorted set. As in Redis, the sizes known in advance (0 if unknown) determine whether it starts in the
     * listpack encoding, which loses the sign of negative zero.
     */
    static Reply store(
            Call call, String event, byte[] key, List<Scored> members, int knownCount, int knownMemberBytes) {
        boolean existed = call.batch().write(call.db(), key) != null;
        if (members.isEmpty()) {
            if (existed) {
                call.batch().set(call.db(), key, null);
                call.notifyDeleted(key);
                call.changed();
            }
            return Reply.ZERO;
        }
        call.notifyOverwriting(key, ValueType.ZSET);
        if (knownCount > EDITED_MAX) {
            members.sort(Scored::compare);
            SortedSets.store(call.batch(), call.db(), key, members);
        } else {
            edit(call, key, members, knownCount, knownMemberBytes);
        }
        call.notify(Event.SORTED_SET, event, key);
        call.changed();
        return Reply.integer(members.size());
    }

    private static void edit(Call call, byte[] key, List<Scored> members, int knownCount, int knownMemberBytes) {
        SortedSetEdit edit = SortedSetEdit.replacing(call.batch(), call.db(), key, knownCount, knownMemberBytes);
        for (Scored scored : members) {
            edit.add(scored.member(), scored.score());
        }
        edit.finish();
    }
}
