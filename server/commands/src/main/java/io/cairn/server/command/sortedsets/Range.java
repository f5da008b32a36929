package io.cairn.server.command.sortedsets;

import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.types.element.LexRange;
import io.cairn.engine.types.element.ScoreRange;
import io.cairn.engine.types.zset.ScoredCursor;
import io.cairn.engine.types.zset.SortedSets;
import io.cairn.server.command.Call;
import io.cairn.server.command.CommandException;
import io.cairn.server.command.Doubles;
import java.util.Arrays;

/**
 * A range of a sorted set, given by rank, by score or lexicographically.
 *
 * <p><i>Immutable.</i>
 */
@FunctionalInterface
interface Range {
    /** Opens a cursor over the members in the range, skipping the first {@code offset}. */
    ScoredCursor open(CommandBatch batch, byte[] row, long offset);

    /** Whether every server finds the same members in the range, regardless of how it encodes the set. */
    default boolean isCertain(CommandBatch batch, byte[] row) {
        return true;
    }

    /** Returns the number of members in a range that is certain and ascending, and 0 for any other. */
    default long ascendingCount(CommandBatch batch, byte[] row) {
        return 0;
    }

    /** Returns the range of the other members, after some but not all have been removed from a set of this size. */
    default Range rest(long size) {
        return this;
    }

    /** A range of ranks, counted in the direction of iteration. Negative ranks count from the end. */
    static Range ranks(Call call, int firstIndex, int lastIndex, boolean reverse) {
        return new ByRank(call.integer(firstIndex), call.integer(lastIndex), reverse);
    }

    /**
     * A range of ranks, both inclusive.
     *
     * <p><i>Immutable.</i>
     */
    record ByRank(long first, long last, boolean reverse) implements Range {
        @Override
        public ScoredCursor open(CommandBatch batch, byte[] row, long offset) {
            long size = SortedSets.size(row);
            long from = from(size) + offset;
            long to = to(size);
            if (from > to) {
                return ScoredCursor.empty();
            }
            return reverse
                    ? SortedSets.byRank(batch, row, size - 1 - to, size - 1 - from, true)
                    : SortedSets.byRank(batch, row, from, to, false);
        }

        @Override
        public Range rest(long size) {
            return new ByRank(from(size), to(size) - size, reverse);
        }

        @Override
        public long ascendingCount(CommandBatch batch, byte[] row) {
            long size = SortedSets.size(row);
            return reverse ? 0 : Math.max(0, to(size) - from(size) + 1);
        }

        private long from(long size) {
            return Math.max(0, first < 0 ? first + size : first);
        }

        private long to(long size) {
            return Math.min(size - 1, last < 0 ? last + size : last);
        }
    }

    /** A range of scores, in ascending or descending order. */
    static Range scores(Call call, int minIndex, int maxIndex, boolean reverse) {
        return new ByScore(scoreRange(call, minIndex, maxIndex), reverse);
    }

    /**
     * A range of scores.
     *
     * <p><i>Immutable.</i>
     */
    record ByScore(ScoreRange range, boolean reverse) implements Range {
        @Override
        public ScoredCursor open(CommandBatch batch, byte[] row, long offset) {
            return SortedSets.byScore(batch, row, range, reverse, offset);
        }

        @Override
        public long ascendingCount(CommandBatch batch, byte[] row) {
            return reverse ? 0 : SortedSets.count(batch, row, range);
        }
    }

    /** Parses the bounds of a score range. */
    static ScoreRange scoreRange(Call call, int minIndex, int maxIndex) {
        byte[] min = call.arg(minIndex);
        byte[] max = call.arg(maxIndex);
        boolean minExclusive = isExclusive(min);
        boolean maxExclusive = isExclusive(max);
        double low = bound(call, min, minExclusive ? 1 : 0);
        double high = bound(call, max, maxExclusive ? 1 : 0);
        if (Double.isNaN(low) || Double.isNaN(high)) {
            throw new CommandException("ERR min or max is not a float");
        }
        return new ScoreRange(low, minExclusive, high, maxExclusive);
    }

    /** Redis 7.0 and earlier versions of Cairn accepted and logged more forms of a bound. */
    private static double bound(Call call, byte[] text, int from) {
        return call.batch().mode().isStreaming() || Doubles.isDecimal(text, from)
                ? Doubles.parseBound(text, from)
                : Double.NaN;
    }

    private static boolean isExclusive(byte[] bound) {
        return bound.length > 0 && bound[0] == '(';
    }

    /** A lexicographical range, in ascending or descending order. */
    static Range members(Call call, int minIndex, int maxIndex, boolean reverse) {
        return new ByMember(memberRange(call, minIndex, maxIndex), reverse);
    }

    /**
     * A lexicographical range. Its contents are only defined if all members have the same score.
     *
     * <p><i>Immutable.</i>
     */
    record ByMember(LexRange range, boolean reverse) implements Range {
        @Override
        public ScoredCursor open(CommandBatch batch, byte[] row, long offset) {
            return SortedSets.byLex(batch, row, range, reverse, offset);
        }

        @Override
        public boolean isCertain(CommandBatch batch, byte[] row) {
            return SortedSets.hasOneScore(batch, row);
        }
    }

    /** Parses the bounds of a lexicographical range. */
    static LexRange memberRange(Call call, int minIndex, int maxIndex) {
        return new LexRange(bound(call.arg(minIndex)), bound(call.arg(maxIndex)));
    }

    private static LexRange.Bound bound(byte[] text) {
        int first = text.length == 0 ? 0 : text[0];
        if (text.length == 1 && (first == '-' || first == '+')) {
            return new LexRange.Bound(first == '-' ? LexRange.Kind.LOWEST : LexRange.Kind.HIGHEST, new byte[0]);
        }
        if (first == '[' || first == '(') {
            return new LexRange.Bound(
                    first == '[' ? LexRange.Kind.INCLUSIVE : LexRange.Kind.EXCLUSIVE,
                    Arrays.copyOfRange(text, 1, text.length));
        }
        throw new CommandException("ERR min or max not valid string range item");
    }
}
