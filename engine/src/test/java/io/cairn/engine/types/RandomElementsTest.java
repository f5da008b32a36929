package io.cairn.engine.types;

import static io.cairn.engine.types.Workbench.text;
import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.engine.types.element.Element;
import io.cairn.engine.types.element.ElementRows;
import io.cairn.engine.types.set.SetEdit;
import io.cairn.engine.types.set.Sets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RandomElementsTest {
    private static final byte[] KEY = bytes("k");
    private static final int MEMBERS = 2000;

    @Test
    void samplesMembersUniformly() {
        try (Workbench bench = new Workbench(new MemoryRowStore(), Limits.DEFAULT)) {
            byte[] row = fill(bench, MEMBERS);
            RandomElements sample = RandomElements.of(bench.batch, row, new Random(20));
            Map<String, Integer> hits = new HashMap<>();
            int draws = 0;
            while (draws < 100 * MEMBERS) {
                // few enough at a time that windows are drawn, not the whole set read
                for (Element element : sample.repeated(50)) {
                    hits.merge(text(element.member()), 1, Integer::sum);
                    draws++;
                }
            }
            assertEquals(MEMBERS, hits.size());
            double chiSquare = 0;
            for (int hit : hits.values()) {
                chiSquare += (hit - 100.0) * (hit - 100.0) / 100.0;
            }
            // mean 1999, standard deviation 63; with a fixed seed the figure is always the same
            assertTrue(chiSquare < 1999 + 4 * 63, "chi square is " + chiSquare);
        }
    }

    /** Once all rows are known to the store, a draw asks for one of them; rows of the batch's own are respected. */
    @Test
    void samplingACachedSetSeesUncommittedChanges(@TempDir Path directory) {
        RocksRowStore store = RocksRowStore.open(directory, RocksOptions.small());
        try (Workbench bench = new Workbench(store, Limits.DEFAULT)) {
            byte[] filled = fill(bench, MEMBERS);
            Random random = new Random(23);
            for (int i = 0; i < 200; i++) {
                RandomElements.of(bench.batch, filled, random).one();
            }
            byte[] from = ElementRows.bound(MetaRow.version(filled), 0);
            byte[] to = ElementRows.end(MetaRow.version(filled));
            assertNotNull(bench.batch.rows().random(Family.ROWS, from, to, MEMBERS, random));
            assertEven(bench, filled, 0, MEMBERS, random);

            CommittableBatch.Mark mark = bench.batch.mark();
            SetEdit set = Sets.edit(bench.batch, 0, KEY, bench.row(KEY));
            for (int i = 0; i < MEMBERS / 2; i++) {
                set.take(bytes("member" + i));
            }
            set.store();
            assertEven(bench, row(bench), MEMBERS / 2, MEMBERS, random);
            bench.batch.rollback(mark);
            assertEven(bench, filled, 0, MEMBERS, random);

            set = Sets.edit(bench.batch, 0, KEY, bench.row(KEY));
            for (int i = 0; i < MEMBERS / 2; i++) {
                set.take(bytes("member" + i));
                set.add(bytes("member" + (MEMBERS + i)));
            }
            set.store();
            assertEven(bench, row(bench), MEMBERS / 2, MEMBERS + MEMBERS / 2, random);
            bench.commit();
            assertEven(bench, row(bench), MEMBERS / 2, MEMBERS + MEMBERS / 2, random);
        }
    }

    @Test
    void samplesAFewUncommittedMembersAsOftenAsStoredOnes() {
        try (Workbench bench = new Workbench(new MemoryRowStore(), Limits.DEFAULT)) {
            fill(bench, MEMBERS);
            SetEdit other = Sets.edit(bench.batch, 0, bytes("other"), bench.row(bytes("other")));
            for (int i = 0; i < 200; i++) {
                other.add(bytes("unrelated" + i));
            }
            other.store();
            SetEdit set = Sets.edit(bench.batch, 0, KEY, bench.row(KEY));
            for (int i = 0; i < 200; i++) {
                set.take(bytes("member" + i));
            }
            for (int i = 100; i < 200; i++) {
                set.add(bytes("member" + i));
                set.add(bytes("member" + (MEMBERS + i - 100)));
            }
            set.store();
            Random random = new Random(24);
            long version = MetaRow.version(row(bench));
            assertNotNull(bench.batch
                    .rows()
                    .random(Family.ROWS, ElementRows.bound(version, 0), ElementRows.end(version), MEMBERS, random));
            assertEven(bench, row(bench), 100, MEMBERS + 100, random);
        }
    }

    private static byte[] row(Workbench bench) {
        byte[] row = bench.row(KEY);
        if (row == null) {
            throw new AssertionError("set is not there");
        }
        return row;
    }

    private static void assertEven(Workbench bench, byte[] row, int from, int to, Random random) {
        int[] hits = new int[to];
        for (int i = 0; i < 20 * (to - from); i++) {
            String member =
                    text(RandomElements.of(bench.batch, row, random).one().member());
            hits[Integer.parseInt(member.substring("member".length()))]++;
        }
        double chiSquare = 0;
        for (int i = 0; i < to; i++) {
            chiSquare += i < from ? hits[i] * 1e6 : (hits[i] - 20.0) * (hits[i] - 20.0) / 20.0;
        }
        int freedom = to - from - 1;
        assertTrue(chiSquare < freedom + 5 * Math.sqrt(2.0 * freedom), "chi square is " + chiSquare);
    }

    @Test
    void samplesDistinctMembersFromALargeSet() {
        try (Workbench bench = new Workbench(new MemoryRowStore(), Limits.DEFAULT)) {
            byte[] row = fill(bench, MEMBERS);
            RandomElements sample = RandomElements.of(bench.batch, row, new Random(21));
            for (int count : new int[] {1, 40, 70, 83, 84, 1000, 1999, 2000, 5000}) {
                Set<String> drawn = new HashSet<>();
                sample.distinct(count).forEach(element -> drawn.add(text(element.member())));
                assertEquals(Math.min(count, MEMBERS), drawn.size());
            }
        }
    }

    /** Rows laid out by hand so that all hashes lie close together, as a client could arrange that picked members for it. */
    @Test
    void findsMembersWithClusteredHashes() {
        try (Workbench bench = new Workbench(new MemoryRowStore(), Limits.DEFAULT)) {
            long version = bench.batch.rows().newVersion();
            for (int i = 0; i < 500; i++) {
                byte[] member = bytes("crowd" + i);
                byte[] rowKey = ElementRows.key(version, member);
                byte[] crowded = ElementRows.bound(version, 77_000 + i % 3);
                System.arraycopy(crowded, 0, rowKey, 0, crowded.length);
                bench.batch.rows().put(io.cairn.engine.rows.Family.ROWS, rowKey, ElementRows.NOTHING);
            }
            byte[] row = ElementRows.meta(
                    io.cairn.engine.entry.ValueType.SET, io.cairn.engine.keyspace.Encoding.HASHTABLE, -1, version, 500);
            RandomElements sample = RandomElements.of(bench.batch, row, new Random(22));
            assertEquals(5, sample.distinct(5).size());
            assertEquals(5, sample.repeated(5).size());
            List<Element> one = List.of(sample.one());
            assertTrue(text(one.get(0).member()).startsWith("crowd"));
        }
    }

    private static byte[] fill(Workbench bench, int members) {
        byte[] row = bench.row(KEY);
        SetEdit set = Sets.edit(bench.batch, 0, KEY, row);
        for (int i = 0; i < members; i++) {
            set.add(bytes("member" + i));
        }
        set.store();
        bench.commit();
        byte[] filled = bench.row(KEY);
        if (filled == null) {
            throw new AssertionError("set is not there");
        }
        return filled;
    }
}
