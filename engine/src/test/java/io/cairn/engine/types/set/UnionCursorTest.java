package io.cairn.engine.types.set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.types.Workbench;
import io.cairn.engine.types.element.ElementCursor;
import io.cairn.engine.types.element.MemberSet;
import io.cairn.testing.Latin1;
import io.cairn.testing.Seeded;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/** Checks that a union returns each member once, and tests adding members that are known to be new to a set. */
class UnionCursorTest {
    @Seeded(runs = 50, longRuns = 5000)
    void showsEachMemberOnce(long seed) {
        Random random = new Random(seed);
        try (Workbench bench = new Workbench(new MemoryRowStore(), Limits.DEFAULT)) {
            Set<String> expected = new TreeSet<>();
            List<byte[]> sets = new ArrayList<>();
            for (int number = random.nextInt(UnionCursor.MAX_SETS) + 1; number > 0; number--) {
                byte[] key = Latin1.bytes("set" + number);
                SetEdit set = Sets.edit(bench.batch, 0, key, bench.row(key));
                int kinds = 1 + random.nextInt(2000);
                boolean words = random.nextBoolean();
                for (int i = 1 + random.nextInt(random.nextBoolean() ? 20 : 1000); i > 0; i--) {
                    String member = random.nextInt(50) == 0 && words
                            ? Workbench.longName(random, 5)
                            : (words && random.nextBoolean() ? "w" : "") + random.nextInt(kinds);
                    set.add(Latin1.bytes(member));
                    expected.add(member);
                }
                set.store();
                byte[] row = bench.row(key);
                assertTrue(row != null);
                sets.add(row);
            }
            if (random.nextBoolean()) {
                sets.set(0, sets.get(sets.size() - 1)); // the same twice
                expected.clear();
                for (byte[] set : sets) {
                    try (ElementCursor cursor = Sets.cursor(bench.batch, set)) {
                        while (cursor.next()) {
                            expected.add(Workbench.text(cursor.element().member()));
                        }
                    }
                }
            }
            List<String> found = new ArrayList<>();
            try (UnionCursor union = new UnionCursor(bench.batch, sets)) {
                while (union.next()) {
                    found.add(Workbench.text(union.member()));
                }
            }
            Collections.sort(found);
            assertEquals(List.copyOf(expected), found);
        }
    }

    @Seeded(runs = 20, longRuns = 500)
    void leaksNoCursorWhenAReadWouldBlock(long seed) {
        MemoryRowStore store = new MemoryRowStore();
        Workbench filling = new Workbench(store, Limits.DEFAULT);
        List<byte[]> sets = new ArrayList<>();
        for (int number = 0; number < 3; number++) {
            MemberSet members = new MemberSet();
            for (int i = 0; i < 1000; i++) {
                members.add(Latin1.bytes("member" + i * number));
            }
            byte[] key = Latin1.bytes("set" + number);
            filling.row(key);
            Sets.store(filling.batch, 0, key, members);
            sets.add(Objects.requireNonNull(filling.row(key)));
        }
        filling.commit();
        try (Workbench bench = Workbench.withWouldBlock(store, Limits.DEFAULT, new Random(seed), 4)) {
            for (int tries = 0; tries < 10; tries++) {
                try (UnionCursor union = new UnionCursor(bench.batch, sets)) {
                    assertTrue(union.next());
                } catch (WouldBlockException e) {
                    // it would be run again on a thread that may wait
                }
            }
        }
    }

    @Seeded(runs = 50, longRuns = 5000)
    void findsMembersThatWereKnownToBeNew(long seed) {
        Random random = new Random(seed);
        MemberSet members = new MemberSet();
        List<String> expected = new ArrayList<>();
        int kinds = 1 + random.nextInt(500);
        boolean asks = random.nextBoolean();
        for (int step = 0; step < 1000; step++) {
            String member = "m" + random.nextInt(kinds);
            boolean isThere = expected.contains(member);
            int what = random.nextInt(asks ? 4 : 100);
            if (what == 0) {
                assertEquals(isThere, members.remove(Latin1.bytes(member)));
                expected.remove(member);
            } else if (what == 1) {
                assertEquals(!isThere, members.add(Latin1.bytes(member)));
            } else if (!isThere) {
                members.addNew(Latin1.bytes(member));
            }
            if (what != 0 && !isThere) {
                expected.add(member);
            }
            assertEquals(expected.size(), members.size());
        }
        List<String> listed = new ArrayList<>();
        members.forEach(member -> listed.add(Workbench.text(member)));
        assertEquals(expected, listed);
        expected.forEach(member -> assertTrue(members.remove(Latin1.bytes(member))));
    }
}
