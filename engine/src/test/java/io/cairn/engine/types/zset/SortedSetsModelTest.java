package io.cairn.engine.types.zset;

import static io.cairn.engine.types.Workbench.text;
import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.types.CollectionModelTest;
import io.cairn.engine.types.DataTypes;
import io.cairn.engine.types.RandomElements;
import io.cairn.engine.types.Workbench;
import io.cairn.engine.types.element.CollectionLoader;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.LexRange;
import io.cairn.engine.types.element.ScoreRange;
import io.cairn.engine.types.element.Scored;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Random changes to a few sorted sets, committed, abandoned and rolled back, against maps. */
public class SortedSetsModelTest extends CollectionModelTest<SortedSetsModelTest.Model> {
    private static final Limits FEW = new Limits(512, 64, 512, 12, 20, -2);
    /** A listpack to clients that takes more than a packed row may. */
    private static final Limits MANY = new Limits(512, 64, 512, 110, 64, -2);

    private static final double[] SCORES = {
        0, 0, 0, 1, 1.5, -1, -1e300, 1e-310, Double.POSITIVE_INFINITY, Double.NEGATIVE_INFINITY, 3.14, -0.0
    };

    /** What a sorted set must be. */
    final class Model {
        final Map<String, Double> scores = new HashMap<>();
        boolean large;

        Model copy() {
            Model copy = new Model();
            copy.scores.putAll(scores);
            copy.large = large;
            return copy;
        }

        /** Members in order; negative zero is zero. */
        List<String> ordered() {
            List<String> members = new ArrayList<>(scores.keySet());
            members.sort(Comparator.<String>comparingDouble(member -> score(member) + 0.0)
                    .thenComparing(Comparator.naturalOrder()));
            return members;
        }

        double score(String member) {
            Double score = scores.get(member);
            return score == null ? Double.NaN : score;
        }

        List<String> ordered(Predicate<String> which) {
            return ordered().stream().filter(which).toList();
        }

        void put(String member, double score) {
            if (!scores.containsKey(member)) {
                if (!large
                        && (scores.size() + 1 > limits.zsetMaxListpackEntries()
                                || member.length() > limits.zsetMaxListpackValue())) {
                    large = true;
                }
                scores.put(member, large ? score : score + 0.0);
            } else if (scores.get(member) != score) {
                scores.put(member, large ? score : score + 0.0);
            }
        }
    }

    private Limits limits = FEW;
    private int names = 30;
    private boolean longMembers;

    @Seeded(runs = 12)
    void behavesAsAnOrderedMap(long seed) throws IOException {
        Random random = new Random(seed);
        limits = random.nextBoolean() ? FEW : MANY;
        names = limits.equals(FEW) ? 30 : 130;
        longMembers = random.nextInt(3) == 0;
        try (Workbench bench = Workbench.withWouldBlock(openStore(), limits, random, 1500)) {
            changeAndCompare(bench, random, 250);
        }
    }

    /** A set is large for Redis as soon as one member is long, and then has kept every negative zero. */
    @Test
    void keepsNegativeZeroesOfALoadedSetWhateverMadeItLarge() throws IOException {
        limits = FEW;
        String longest = "l".repeat(limits.zsetMaxListpackValue() + 1);
        List<String> small = List.of("a", "b", "c");
        try (Workbench bench = new Workbench(openStore(), limits)) {
            for (List<String> members : List.of(small, List.of("a", longest, "b"), List.of("a", "b", longest))) {
                RowBatch rowBatch = bench.store.newBatch();
                CollectionLoader loader =
                        SortedSetType.INSTANCE.loader(3, MetaRow.NO_EXPIRY, limits, rowBatch, bench::newLoadedVersion);
                members.forEach(member -> loader.scored(bytes(member), -0.0));
                byte[] row = loader.row();
                bench.store.write(rowBatch);
                Workbench.Transcript drained = new Workbench.Transcript();
                DataTypes.drain(0, key(0), row, bench.store, drained);
                double expected = members.equals(small) ? 0.0 : -0.0;
                assertEquals(List.of(expected, expected, expected), drained.scores);
                for (String member : members) {
                    assertEquals(expected, SortedSets.score(bench.batch, row, bytes(member)));
                }
            }
        }
    }

    @Override
    public Model copyOf(Model model) {
        return model.copy();
    }

    private static byte[] key(int number) {
        return bytes("zset" + number);
    }

    private String member(Random random) {
        if (longMembers && random.nextInt(3) > 0) {
            return Workbench.longName(random, names);
        }
        String name = "m" + random.nextInt(names);
        return limits.equals(FEW) ? name + "y".repeat(random.nextInt(200) == 0 ? 20 : 0) : name + "-".repeat(45);
    }

    @Override
    public void change(Workbench bench, Random random) {
        int number = random.nextInt(KEYS);
        byte[] key = key(number);
        byte[] row = bench.row(key);
        if (row != null && random.nextInt(60) == 0) {
            bench.batch.set(0, key, null);
            models.remove(number);
            return;
        }
        Model model = models.computeIfAbsent(number, absent -> new Model());
        SortedSetEdit edit = new SortedSetEdit(bench.batch, 0, key, row);
        if (model.scores.size() > 1 && random.nextInt(4) == 0) {
            pop(edit, model, random);
            return;
        }
        for (int i = random.nextInt(limits.equals(FEW) ? 5 : 60); i >= 0; i--) {
            String member = member(random);
            Double before = model.scores.get(member);
            double stored = edit.score(bytes(member));
            assertEquals(before == null ? Double.NaN : before, stored);
            if (random.nextInt(5) < 2) {
                assertEquals(before != null, edit.remove(bytes(member)));
                model.scores.remove(member);
            } else {
                double score = SCORES[random.nextInt(SCORES.length)];
                if (before == null) {
                    edit.add(bytes(member), score);
                } else if (score != before) {
                    edit.move(bytes(member), before, score);
                }
                model.put(member, score);
            }
            assertEquals(model.scores.size(), edit.size());
        }
        edit.finish();
        if (model.scores.isEmpty()) {
            models.remove(number);
        }
    }

    private static void pop(SortedSetEdit edit, Model model, Random random) {
        boolean highest = random.nextBoolean();
        int count = 1 + random.nextInt(Math.min(5, model.scores.size() - 1));
        List<String> ordered = new ArrayList<>(model.ordered());
        if (highest) {
            Collections.reverse(ordered);
        }
        List<Scored> popped = edit.pop(highest, count);
        assertEquals(
                ordered.subList(0, count),
                popped.stream().map(scored -> text(scored.member())).toList());
        for (Scored scored : popped) {
            assertEquals(model.scores.remove(text(scored.member())), scored.score());
        }
        assertEquals(model.scores.size(), edit.size());
        edit.finish();
    }

    @Override
    public void check(Workbench bench, int number, Random random) {
        byte[] row = bench.batch.read(0, key(number));
        Model model = models.get(number);
        if (model == null) {
            assertNull(row);
            return;
        }
        assertNotNull(row);
        assertTrue(MetaRow.inRows(row) || model.scores.size() <= limits.zsetMaxListpackEntries());
        assertTrue(MetaRow.inRows(row) || row.length <= (model.large ? 2048 : 4096) + 10);
        assertEquals(
                model.large ? Encoding.SKIPLIST : Encoding.LISTPACK,
                MetaRow.encoding(row).inRows());
        List<String> ordered = model.ordered();
        int size = ordered.size();
        assertEquals(size, SortedSets.size(row));
        assertMembers(model, ordered, SortedSets.byRank(bench.batch, row, 0, SortedSets.size(row) - 1, false), false);
        String member = member(random);
        assertEquals(ordered.indexOf(member), SortedSets.rank(bench.batch, row, bytes(member)));
        Double score = model.scores.get(member);
        assertEquals(score == null ? Double.NaN : score, SortedSets.score(bench.batch, row, bytes(member)));

        if (MetaRow.inRows(row)) {
            checkEnds(model, row, ordered.get(0), ordered.get(size - 1));
        }
        boolean reverse = random.nextBoolean();
        int from = random.nextInt(size);
        int to = from + random.nextInt(size - from);
        assertMembers(
                model, ordered.subList(from, to + 1), SortedSets.byRank(bench.batch, row, from, to, reverse), reverse);
        checkScores(bench, row, model, random, reverse);
        checkMembers(bench, row, model, random, reverse);
        checkScan(bench, row, model, 1 + random.nextInt(5));
        checkSamples(bench, row, model, random);
    }

    /** The ends are exact, so that no cursor meets the rows of members that were taken from there. */
    private void checkEnds(Model model, byte[] row, String first, String last) {
        SortedSetMeta ends = new SortedSetMeta(row);
        long version = MetaRow.version(row);
        byte[] lowest = ScoreRows.key(version, model.score(first), bytes(first));
        assertArrayEquals(
                Arrays.copyOf(lowest, Math.min(lowest.length, Long.BYTES + SortedSetMeta.TAIL_MAX)), ends.from());
        byte[] unknown = ScoreRows.bound(version, Double.POSITIVE_INFINITY, true);
        if (!longMembers || !Arrays.equals(unknown, ends.to())) {
            byte[] key = ScoreRows.key(version, model.score(last), bytes(last));
            assertArrayEquals(Arrays.copyOf(key, key.length + 1), ends.to());
        }
    }

    private static void assertMembers(Model model, List<String> expected, ScoredCursor cursor, boolean reverse) {
        List<String> found = new ArrayList<>();
        try (cursor) {
            while (cursor.next()) {
                Scored scored = cursor.current();
                String member = text(scored.member());
                assertEquals(model.scores.get(member), scored.score());
                found.add(member);
            }
        }
        if (reverse) {
            Collections.reverse(found);
        }
        assertEquals(expected, found);
    }

    /** What is left of members behind the first few, or the last few if they are read in reverse. */
    private static List<String> without(List<String> members, int few, boolean reverse) {
        int left = Math.max(0, members.size() - few);
        return reverse ? members.subList(0, left) : members.subList(members.size() - left, members.size());
    }

    private static void checkScores(Workbench bench, byte[] row, Model model, Random random, boolean reverse) {
        ScoreRange range = new ScoreRange(
                SCORES[random.nextInt(SCORES.length)],
                random.nextBoolean(),
                SCORES[random.nextInt(SCORES.length)],
                random.nextBoolean());
        List<String> inside = model.ordered(member -> {
            double score = model.score(member);
            return (range.minExclusive() ? score > range.min() : score >= range.min())
                    && (range.maxExclusive() ? score < range.max() : score <= range.max());
        });
        int offset = random.nextInt(inside.size() + 2);
        assertMembers(
                model,
                without(inside, offset, reverse),
                SortedSets.byScore(bench.batch, row, range, reverse, offset),
                reverse);
    }

    /** Ranges of members are only defined where all scores are equal; with others, full ranges must be complete. */
    private void checkMembers(Workbench bench, byte[] row, Model model, Random random, boolean reverse) {
        boolean equalScores = model.scores.values().stream()
                        .map(score -> score + 0.0)
                        .distinct()
                        .count()
                == 1;
        LexRange range = equalScores
                ? new LexRange(bound(random), bound(random))
                : new LexRange(
                        new LexRange.Bound(LexRange.Kind.LOWEST, new byte[0]),
                        new LexRange.Bound(LexRange.Kind.HIGHEST, new byte[0]));
        List<String> inside = model.ordered(member -> {
            byte[] bytes = bytes(member);
            return range.isAtOrAboveMin(bytes, 0, bytes.length) && range.isAtOrBelowMax(bytes, 0, bytes.length);
        });
        int offset = random.nextInt(inside.size() + 2);
        assertMembers(
                model,
                without(inside, offset, reverse),
                SortedSets.byLex(bench.batch, row, range, reverse, offset),
                reverse);
    }

    private LexRange.Bound bound(Random random) {
        LexRange.Kind kind = LexRange.Kind.values()[random.nextInt(4)];
        boolean infinite = kind == LexRange.Kind.LOWEST || kind == LexRange.Kind.HIGHEST;
        return new LexRange.Bound(kind, infinite ? new byte[0] : bytes(member(random)));
    }

    private static void checkScan(Workbench bench, byte[] row, Model model, int count) {
        Set<String> found = new HashSet<>();
        long at = 0;
        do {
            at = SortedSets.scan(bench.batch, row, at, count, scored -> {
                String member = text(scored.member());
                assertEquals(model.scores.get(member), scored.score());
                assertTrue(found.add(member));
            });
        } while (at != 0);
        assertEquals(model.scores.keySet(), found);
    }

    private static void checkSamples(Workbench bench, byte[] row, Model model, Random random) {
        RandomElements sample = RandomElements.of(bench.batch, row, random);
        int count = 1 + random.nextInt(model.scores.size() + 3);
        Set<String> seen = new HashSet<>();
        for (Element element : sample.distinct(count)) {
            Scored scored = SortedSets.scored(element);
            assertEquals(model.scores.get(text(scored.member())), scored.score());
            assertTrue(seen.add(text(scored.member())));
        }
        assertEquals(Math.min(count, model.scores.size()), seen.size());
        assertEquals(count, sample.repeated(count).size());
    }

    @Override
    public void reload(Workbench bench, int number) throws IOException {
        byte[] row = bench.batch.read(0, key(number));
        Model model = models.get(number);
        if (row == null || model == null) {
            return;
        }
        Workbench.Transcript drained = new Workbench.Transcript();
        DataTypes.drain(0, key(number), row, bench.store, drained);
        assertEquals(drained.count, drained.elements.size());
        assertTrue(drained.ended);
        assertEquals(
                model.ordered(), drained.elements.stream().map(Workbench::text).toList());

        RowBatch rowBatch = bench.store.newBatch();
        CollectionLoader loader = SortedSetType.INSTANCE.loader(
                drained.count, drained.expireAtMillis, limits, rowBatch, bench::newLoadedVersion);
        List<Integer> order = new ArrayList<>();
        for (int i = 0; i < drained.count; i++) {
            order.add(i);
        }
        Collections.shuffle(order, new Random(drained.count));
        for (int i : order) {
            loader.scored(drained.elements.get(i), drained.scores.get(i));
        }
        byte[] loaded = loader.row();
        bench.store.write(rowBatch);
        Workbench.Transcript again = new Workbench.Transcript();
        DataTypes.drain(0, key(number), loaded, bench.store, again);
        assertEquals(drained.count, again.count);
        assertEquals(
                model.ordered(), again.elements.stream().map(Workbench::text).toList());
        for (int i = 0; i < drained.count; i++) {
            double score = drained.scores.get(i);
            boolean skiplist = MetaRow.encoding(loaded).inRows() == Encoding.SKIPLIST;
            assertEquals(skiplist ? score : score + 0.0, again.scores.get(i));
        }
    }
}
