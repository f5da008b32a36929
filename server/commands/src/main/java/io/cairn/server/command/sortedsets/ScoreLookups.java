package io.cairn.server.command.sortedsets;

import static io.cairn.server.command.KeySpec.Access.ACCESS;
import static io.cairn.server.command.KeySpec.Access.RO;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.types.RandomElements;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.LexRange;
import io.cairn.engine.types.element.ScoreRange;
import io.cairn.engine.types.zset.SortedSets;
import io.cairn.server.command.Call;
import io.cairn.server.command.Command;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Doubles;
import io.cairn.server.command.Draws;
import io.cairn.server.command.ElementScan;
import io.cairn.server.command.ElementSpec;
import io.cairn.server.command.Flag;
import io.cairn.server.command.KeySpec;
import io.cairn.server.command.Parts;
import io.cairn.server.command.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The commands that return scores, ranks, counts and random members.
 *
 * <p><i>Immutable.</i>
 */
final class ScoreLookups {
    private ScoreLookups() {}

    static List<Command> commands() {
        KeySpec read = KeySpec.one(1, RO, ACCESS);
        return List.of(
                SortedSetCalls.declare("zscore", 3, ScoreLookups::zscore, Flag.READONLY, Flag.FAST)
                        .keys(read)
                        .elements(ElementSpec.at(2))
                        .build(),
                SortedSetCalls.declare("zmscore", -3, ScoreLookups::zmscore, Flag.READONLY, Flag.FAST)
                        .keys(read)
                        .elements(ElementSpec.from(2))
                        .build(),
                SortedSetCalls.declare("zcard", 2, ScoreLookups::zcard, Flag.READONLY, Flag.FAST)
                        .keys(KeySpec.one(1, RO))
                        .build(),
                SortedSetCalls.declare("zcount", 4, ScoreLookups::zcount, Flag.READONLY, Flag.FAST)
                        .keys(read)
                        .build(),
                SortedSetCalls.declare("zlexcount", 4, ScoreLookups::zlexcount, Flag.READONLY, Flag.FAST)
                        .keys(read)
                        .build(),
                SortedSetCalls.declare("zrank", -3, call -> rank(call, false), Flag.READONLY, Flag.FAST)
                        .keys(read)
                        .elements(ElementSpec.at(2))
                        .build(),
                SortedSetCalls.declare("zrevrank", -3, call -> rank(call, true), Flag.READONLY, Flag.FAST)
                        .keys(read)
                        .elements(ElementSpec.at(2))
                        .build(),
                SortedSetCalls.declare("zrandmember", -2, ScoreLookups::zrandmember, Flag.READONLY)
                        .keys(read)
                        .build(),
                SortedSetCalls.declare("zscan", -3, ScoreLookups::zscan, Flag.READONLY)
                        .keys(read)
                        .build());
    }

    private static Reply zscore(Call call) {
        byte[] row = call.read(1, ValueType.ZSET);
        return row == null ? Reply.NULL : score(call, row, 2);
    }

    private static Reply zmscore(Call call) {
        byte[] row = call.read(1, ValueType.ZSET);
        List<Reply> scores = new ArrayList<>(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            scores.add(row == null ? Reply.NULL : score(call, row, i));
        }
        return Reply.array(scores);
    }

    private static Reply score(Call call, byte[] row, int index) {
        double score = SortedSets.score(call.batch(), row, call.arg(index));
        return Double.isNaN(score) ? Reply.NULL : Reply.real(score);
    }

    private static Reply zcard(Call call) {
        byte[] row = call.read(1, ValueType.ZSET);
        return row == null ? Reply.ZERO : Reply.integer(SortedSets.size(row));
    }

    private static Reply zcount(Call call) {
        ScoreRange range = Range.scoreRange(call, 2, 3);
        byte[] row = call.read(1, ValueType.ZSET);
        return row == null ? Reply.ZERO : Reply.integer(SortedSets.count(call.batch(), row, range));
    }

    private static Reply zlexcount(Call call) {
        LexRange range = Range.memberRange(call, 2, 3);
        byte[] row = call.read(1, ValueType.ZSET);
        return row == null ? Reply.ZERO : Reply.integer(SortedSets.count(call.batch(), row, range));
    }

    private static Reply rank(Call call, boolean reverse) {
        if (call.count() > 4) {
            throw CommandException.arity(reverse ? "zrevrank" : "zrank");
        }
        boolean withScore = call.count() == 4;
        if (withScore && !call.is(3, "withscore")) {
            throw CommandException.syntax();
        }
        byte[] row = call.read(1, ValueType.ZSET);
        long rank = row == null ? -1 : SortedSets.rank(call.batch(), row, call.arg(2));
        if (row == null || rank < 0) {
            return withScore ? Reply.NULL_ARRAY : Reply.NULL;
        }
        Reply position = Reply.integer(reverse ? SortedSets.size(row) - 1 - rank : rank);
        return withScore ? Reply.array(List.of(position, score(call, row, 2))) : position;
    }

    private static Reply zrandmember(Call call) {
        if (call.count() == 2) {
            byte[] row = call.read(1, ValueType.ZSET);
            return row == null
                    ? Reply.NULL
                    : SortedSetCalls.bulk(SortedSets.scored(sample(call, row).one()));
        }
        long count = Draws.count(call, 2);
        boolean withScores = call.count() == 4 && call.is(3, "withscores");
        if (call.count() > 4 || (call.count() == 4 && !withScores)) {
            throw CommandException.syntax();
        }
        if (withScores && (count < -Long.MAX_VALUE / 2 || count > Long.MAX_VALUE / 2)) {
            throw new CommandException("ERR value is out of range");
        }
        byte[] row = call.read(1, ValueType.ZSET);
        if (row == null || count == 0) {
            return Reply.EMPTY_ARRAY;
        }
        SortedSetCalls.Members members = new SortedSetCalls.Members(call, withScores, call.isResp3());
        RandomElements sample = sample(call, row);
        List<Element> drawn = count < 0 ? sample.repeated(Draws.repeats(count)) : sample.distinct(count);
        for (Element element : drawn) {
            members.add(SortedSets.scored(element));
        }
        return members.reply();
    }

    private static RandomElements sample(Call call, byte[] row) {
        return RandomElements.of(call.batch(), row, ThreadLocalRandom.current());
    }

    private static Reply zscan(Call call) {
        long cursor = ElementScan.cursor(call, 2);
        byte[] row = call.read(1, ValueType.ZSET);
        if (row == null) {
            return ElementScan.nothing();
        }
        ElementScan scan = ElementScan.options(call, 3, "noscores");
        Parts found = call.parts(0);
        long next = SortedSets.scan(call.batch(), row, cursor, scan.count(), scored -> {
            if (scan.matchesAll() || scan.matches(scored.member())) {
                found.add(SortedSetCalls.bulk(scored));
                if (!scan.namesOnly()) {
                    found.add(Reply.bulk(Doubles.format(scored.score())));
                }
            }
        });
        return ElementScan.reply(next, found);
    }
}
