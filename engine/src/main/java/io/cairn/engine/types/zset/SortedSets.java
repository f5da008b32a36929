package io.cairn.engine.types.zset;

import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.keyspace.batch.NewRows;
import io.cairn.engine.rows.CollectionPart;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.element.BatchElements;
import io.cairn.engine.types.element.CollectionLoader;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.element.LexRange;
import io.cairn.engine.types.element.LongMemberKey;
import io.cairn.engine.types.element.PackedScores;
import io.cairn.engine.types.element.ScoreRange;
import io.cairn.engine.types.element.Scored;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/**
 * Read operations on sorted sets. A small set is packed into its meta row ({@link PackedScores}), and a larger one has
 * two rows per member ({@link ScoreRows}).
 *
 * <p>Scores are doubles and never NaN. Members with equal scores are in byte order. A set never converts back from
 * rows, and an empty set deletes its key. The encoding is the one that Redis would report, in either layout. A set is
 * packed up to {@link ElementRows#packedBytesMax} bytes and {@link Limits#zsetMaxListpackEntries} members. A
 * {@code skiplist} also moves to rows if it is {@linkplain CommandBatch#countUpdate updated very often}.
 *
 * <p>Changes go through {@link SortedSetEdit}. Operations take the meta row that the batch returned, and the caller
 * checks that the type is ZSET. Ranks are zero-based in ascending order.
 *
 * <p><i>Thread-safe.</i>
 */
public final class SortedSets {
    private SortedSets() {}

    /** Number of members. */
    public static long size(byte[] row) {
        return MetaRow.inRows(row) ? ElementRows.count(row) : PackedScores.count(row);
    }

    /** Score of a member, or NaN if it is not in the set. */
    public static double score(CommandBatch batch, byte[] row, byte[] member) {
        if (MetaRow.inRows(row)) {
            byte[] rowKey = ElementRows.key(MetaRow.version(row), member);
            byte[] value = batch.rows().get(Family.ROWS, rowKey);
            return value == null ? Double.NaN : ScoreRows.score(rowKey, value);
        }
        return PackedScores.score(row, member);
    }

    /** Rank of a member, or -1 if it is not in the set. */
    public static long rank(CommandBatch batch, byte[] row, byte[] member) {
        if (!MetaRow.inRows(row)) {
            return new PackedScores(row).find(member);
        }
        double score = score(batch, row, member);
        if (Double.isNaN(score)) {
            return -1;
        }
        byte[] key = LongMemberKey.isFor(member)
                ? new ScoreLabels(batch, MetaRow.version(row)).key(score, member)
                : ScoreRows.key(MetaRow.version(row), score, member);
        if (SortedSetMeta.isCounted(row)) {
            return ScoreIndex.before(batch, new SortedSetMeta(row), MetaRow.version(row), key);
        }
        try (RowCursor up = members(batch, row);
                RowCursor down = members(batch, row)) {
            up.seekToFirst();
            down.seekToLast();
            for (long steps = 0; up.valid() && down.valid(); steps++) {
                if (Arrays.equals(up.key(), key)) {
                    return steps;
                }
                if (Arrays.equals(down.key(), key)) {
                    return size(row) - 1 - steps;
                }
                up.next();
                down.prev();
            }
        }
        throw new StorageException("sorted set of version " + MetaRow.version(row) + " has a member without a score");
    }

    /**
     * Returns the members of rank {@code from} to {@code to}, both inclusive and within the set, descending if
     * {@code reverse}.
     */
    public static ScoredCursor byRank(CommandBatch batch, byte[] row, long from, long to, boolean reverse) {
        if (!MetaRow.inRows(row)) {
            return ScoredCursor.packed(new PackedScores(row), (int) from, (int) to + 1, reverse);
        }
        long start = reverse ? to : from;
        SortedSetMeta ends = new SortedSetMeta(row);
        RowCursor rows = to - from >= size(row) / 2
                ? batch.rows().wholeCursor(CollectionPart.SCORES, ends.from(), ends.to(), size(row))
                : ends.members(batch);
        try {
            seekToRank(batch, row, rows, start);
        } catch (RuntimeException e) {
            rows.close();
            throw e;
        }
        return ScoredCursor.rows(rows, byMember(batch), reverse, to - from + 1);
    }

    private static void seekToRank(CommandBatch batch, byte[] row, RowCursor rows, long rank) {
        long size = size(row);
        long left;
        boolean up = rank < size / 2;
        if (SortedSetMeta.isCounted(row) && Math.min(rank, size - rank) > ScoreIndex.SEGMENT_MAX) {
            ScoreIndex.Place place = ScoreIndex.placeOf(batch, new SortedSetMeta(row), MetaRow.version(row), rank);
            rows.seek(place.from());
            left = rank - place.before();
            up = true;
        } else if (up) {
            rows.seekToFirst();
            left = rank;
        } else {
            rows.seekToLast();
            left = size - 1 - rank;
        }
        for (; left > 0 && rows.valid(); left--) {
            if (up) {
                rows.next();
            } else {
                rows.prev();
            }
        }
    }

    /** Returns the members with a score in the range, skipping the first {@code offset} in iteration order. */
    public static ScoredCursor byScore(CommandBatch batch, byte[] row, ScoreRange range, boolean reverse, long offset) {
        if (range.isEmpty()) {
            return ScoredCursor.empty();
        }
        if (!MetaRow.inRows(row)) {
            PackedScores packed = new PackedScores(row);
            return ScoredCursor.packed(packed, packed.firstInside(range), packed.endInside(range), reverse)
                    .skip(offset);
        }
        return between(batch, row, span(row, range), reverse, offset);
    }

    /** Number of members with a score in the range. */
    public static long count(CommandBatch batch, byte[] row, ScoreRange range) {
        if (range.isEmpty()) {
            return 0;
        }
        if (!MetaRow.inRows(row)) {
            PackedScores packed = new PackedScores(row);
            return (long) packed.endInside(range) - packed.firstInside(range);
        }
        return count(batch, row, span(row, range));
    }

    /**
     * Returns the members in a lexicographic range, skipping the first {@code offset} in iteration order. All members
     * should have the same score. Otherwise the range is taken from the first score (the last if {@code reverse}).
     */
    public static ScoredCursor byLex(CommandBatch batch, byte[] row, LexRange range, boolean reverse, long offset) {
        if (range.isEmpty()) {
            return ScoredCursor.empty();
        }
        if (MetaRow.encoding(row).isPackedBySize()) {
            return byLexAsInRows(new PackedScores(row), range, reverse).skip(offset);
        }
        if (!MetaRow.inRows(row)) {
            return byLex(new PackedScores(row), range, reverse).skip(offset);
        }
        return between(batch, row, span(batch, row, range), reverse, offset);
    }

    /** Returns whether all members have the same score. If not, the result of {@link #byLex} depends on the layout. */
    public static boolean hasOneScore(CommandBatch batch, byte[] row) {
        Extremes scores = Extremes.of(batch, row);
        return scores.lowest == scores.highest;
    }

    /** Number of members in the range, as {@link #byLex} finds them. */
    public static long count(CommandBatch batch, byte[] row, LexRange range) {
        if (MetaRow.inRows(row) && !range.isEmpty()) {
            return count(batch, row, span(batch, row, range));
        }
        try (ScoredCursor members = byLex(batch, row, range, false, 0)) {
            long count = 0;
            while (members.next()) {
                count++;
            }
            return count;
        }
    }

    /** The scores of the first and the last member. */
    private record Extremes(double lowest, double highest) {
        static Extremes of(CommandBatch batch, byte[] row) {
            if (!MetaRow.inRows(row)) {
                PackedScores packed = new PackedScores(row);
                return new Extremes(packed.score(0), packed.score(packed.count() - 1));
            }
            try (RowCursor rows = members(batch, row)) {
                rows.seekToFirst();
                double lowest = ScoreRows.scoreOf(rows.key());
                rows.seekToLast();
                return new Extremes(lowest, ScoreRows.scoreOf(rows.key()));
            }
        }
    }

    /** Keys of SCORES from the first (inclusive) to the second (exclusive). */
    private record Span(byte[] from, byte[] to) {
        /** Clamps a span to the bounds of the set's members. */
        static Span within(byte[] row, byte[] from, byte[] to) {
            SortedSetMeta ends = new SortedSetMeta(row);
            byte[] lowest = ends.from();
            byte[] highest = ends.to();
            return new Span(
                    Arrays.compareUnsigned(from, lowest) < 0 ? lowest : from,
                    Arrays.compareUnsigned(to, highest) > 0 ? highest : to);
        }

        boolean isEmpty() {
            return Arrays.compareUnsigned(from, to) >= 0;
        }
    }

    private static Span span(byte[] row, ScoreRange range) {
        long version = MetaRow.version(row);
        return Span.within(
                row,
                ScoreRows.bound(version, range.min(), range.minExclusive()),
                ScoreRows.bound(version, range.max(), !range.maxExclusive()));
    }

    private static Span span(CommandBatch batch, byte[] row, LexRange range) {
        long version = MetaRow.version(row);
        Extremes scores = Extremes.of(batch, row);
        LexRange.Bound min = range.min();
        LexRange.Bound max = range.max();
        byte[] from = min.kind() == LexRange.Kind.LOWEST
                ? ScoreRows.bound(version, Double.NEGATIVE_INFINITY, false)
                : cut(batch, version, scores.lowest, min, min.kind() == LexRange.Kind.EXCLUSIVE);
        byte[] to = max.kind() == LexRange.Kind.HIGHEST
                ? ScoreRows.bound(version, Double.POSITIVE_INFINITY, true)
                : cut(batch, version, scores.highest, max, max.kind() == LexRange.Kind.INCLUSIVE);
        return Span.within(row, from, to);
    }

    private static long count(CommandBatch batch, byte[] row, Span span) {
        if (span.isEmpty()) {
            return 0;
        }
        if (SortedSetMeta.isCounted(row)) {
            return ScoreIndex.between(batch, new SortedSetMeta(row), MetaRow.version(row), span.from, span.to);
        }
        long count = 0;
        try (RowCursor rows = batch.rows().cursor(Family.SCORES, span.from, span.to)) {
            for (rows.seekToFirst(); rows.valid(); rows.next()) {
                count++;
            }
        }
        return count;
    }

    private static byte[] cut(CommandBatch batch, long version, double score, LexRange.Bound bound, boolean after) {
        if (LongMemberKey.isFor(bound.bytes())) {
            return new ScoreLabels(batch, version).cut(score, bound.bytes(), after);
        }
        byte[] key = ScoreRows.key(version, score, bound.bytes());
        return after ? Arrays.copyOf(key, key.length + 1) : key;
    }

    /**
     * Applies the lower bound to the members with the lowest score, and the upper bound to those with the highest. Redis
     * replicates such ranges verbatim even if the scores differ, so both layouts of a skiplist must agree on them.
     */
    private static ScoredCursor byLexAsInRows(PackedScores packed, LexRange range, boolean reverse) {
        int first = 0;
        int end = packed.count();
        double lowest = packed.score(first);
        double highest = packed.score(end - 1);
        while (first < end && packed.score(first) == lowest && !packed.isAtOrAboveMin(first, range)) {
            first++;
        }
        while (first < end && packed.score(end - 1) == highest && !packed.isAtOrBelowMax(end - 1, range)) {
            end--;
        }
        return ScoredCursor.packed(packed, first, end, reverse);
    }

    private static ScoredCursor byLex(PackedScores packed, LexRange range, boolean reverse) {
        int count = packed.count();
        if (!packed.isAtOrAboveMin(count - 1, range) || !packed.isAtOrBelowMax(0, range)) {
            return ScoredCursor.empty();
        }
        if (reverse) {
            int last = count - 1;
            while (last >= 0 && !packed.isAtOrBelowMax(last, range)) {
                last--;
            }
            int first = last;
            while (first >= 0 && packed.isAtOrAboveMin(first, range)) {
                first--;
            }
            return ScoredCursor.packed(packed, first + 1, last + 1, true);
        }
        int first = 0;
        while (first < count && !packed.isAtOrAboveMin(first, range)) {
            first++;
        }
        int end = first;
        while (end < count && packed.isAtOrBelowMax(end, range)) {
            end++;
        }
        return ScoredCursor.packed(packed, first, end, false);
    }

    /**
     * Visits about {@code count} members starting at a cursor (0 for the beginning), or all members of a packed set.
     *
     * @return the cursor at which to resume, or 0 at the end
     */
    public static long scan(CommandBatch batch, byte[] row, long cursor, long count, Consumer<Scored> visitor) {
        if (!MetaRow.inRows(row)) {
            PackedScores packed = new PackedScores(row);
            for (int i = 0; i < packed.count(); i++) {
                visitor.accept(packed.at(i));
            }
            return 0;
        }
        return ElementRows.scan(batch, row, cursor, count, element -> visitor.accept(scored(element)));
    }

    /**
     * An element of {@link #cursor} or {@link io.cairn.engine.types.RandomElements} as member and score.
     */
    public static Scored scored(Element element) {
        double score = ScoreRows.score(element.value());
        return new Scored(element.bytes(), element.start(), element.end(), score);
    }

    /** A cursor over all members in storage order. Decode each with {@link #scored(Element)}. */
    public static ElementCursor cursor(CommandBatch batch, byte[] row) {
        return MetaRow.inRows(row) ? ElementCursor.rows(batch, row) : ElementCursor.scores(row);
    }

    /** Like {@link #cursor}, for callers that do not need the scores. */
    public static ElementCursor names(CommandBatch batch, byte[] row) {
        return MetaRow.inRows(row) ? ElementCursor.members(batch, row) : ElementCursor.scores(row);
    }

    /**
     * Replaces the key's value with a sorted set of these members and no TTL. The list must not be empty. If it is
     * sorted, the rank index is built at the same time.
     */
    public static void store(CommandBatch batch, int db, byte[] key, List<Scored> members) {
        Limits limits = batch.limits();
        int count = members.size();
        try (NewRows rows = new NewRows(batch, count)) {
            CollectionLoader loader = new SortedSetLoader(
                    count, MetaRow.NO_EXPIRY, limits, BatchElements.to(rows, batch), rows::newVersion);
            for (Scored scored : members) {
                loader.scored(scored.member(), scored.score());
            }
            byte[] row = loader.row();
            rows.finish();
            batch.set(db, key, row);
        }
    }

    private static RowCursor members(CommandBatch batch, byte[] row) {
        return new SortedSetMeta(row).members(batch);
    }

    private static ScoredCursor between(CommandBatch batch, byte[] row, Span span, boolean reverse, long offset) {
        if (span.isEmpty()) {
            return ScoredCursor.empty();
        }
        if (offset > ScoreIndex.SEGMENT_MAX && SortedSetMeta.isCounted(row)) {
            long first = ScoreIndex.before(batch, new SortedSetMeta(row), MetaRow.version(row), span.from);
            long last = first + count(batch, row, span) - 1;
            if (offset > last - first) {
                return ScoredCursor.empty();
            }
            return reverse
                    ? byRank(batch, row, first, last - offset, true)
                    : byRank(batch, row, first + offset, last, false);
        }
        RowCursor rows = batch.rows().cursor(Family.SCORES, span.from, span.to);
        try {
            if (reverse) {
                rows.seekToLast();
            } else {
                rows.seekToFirst();
            }
        } catch (RuntimeException e) {
            rows.close();
            throw e;
        }
        return ScoredCursor.rows(rows, byMember(batch), reverse, Long.MAX_VALUE).skip(offset);
    }

    private static ScoreRows.Rows byMember(CommandBatch batch) {
        return key -> batch.rows().get(Family.ROWS, key);
    }
}
