package io.cairn.engine.rows.buffer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.NewerRows;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.testing.Seeded;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;

/** Checks that a table finds and orders rows like a sorted map, wherever its records are stored. */
class TableTest {
    private static final byte[] FIRST = {};

    @Seeded(runs = 100)
    void agreesWithASortedMap(long seed) {
        Random random = new Random(seed);
        Family family = random.nextBoolean() ? Family.META : Family.ROWS;
        Records records = new Records(random.nextInt(3) << 20);
        Table table = new Table(family, records, random.nextInt(1000));
        TreeMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
        Keys keys = new Keys(random);
        int hashes = random.nextInt(5) == 0 ? 0xFF0000FF : -1; // so that many are the same
        int cursorEach = 1 + random.nextInt(random.nextBoolean() ? 10 : 20_000);
        for (int i = random.nextInt(random.nextInt(10) == 0 ? 30_000 : 600); i > 0; i--) {
            int namespace = family == Family.META ? random.nextInt(3) - 1 : 0;
            byte[] key = keys.next();
            int hash = RowHash.of(namespace, key) & hashes;
            assertRow(model.get(family.fullKey(namespace, key)), table.find(hash, namespace, key));
            byte[] row = row(random);
            table.put(hash, namespace, key, row, false);
            table.publish();
            model.put(family.fullKey(namespace, key), row);
            if (random.nextInt(200) == 0) {
                records.seal();
            }
            if (random.nextInt(cursorEach) == 0) {
                requireRange(model, table, family.fullKey(0, keys.next()));
            }
        }
        SortedRun all = table.sorted(List.of(), 1 + random.nextInt(4));
        all.seekToFirst();
        for (Map.Entry<byte[], byte[]> row : model.entrySet()) {
            assertArrayEquals(row.getKey(), all.key());
            assertRow(row.getValue(), all.value());
            all.next();
        }
        assertFalse(all.valid());
        records.retire();
    }

    /** A cache at its limit deletes one old row for each new one, so it does not grow. */
    @Test
    void aDeletionForEachNewRowCountsAsReplacingAllOfThem() {
        Records records = new Records(0);
        Table table = new Table(Family.ROWS, records, 0);
        for (byte i = 0; i < 10; i++) {
            byte[] key = {1, i};
            table.put(RowHash.of(0, key), 0, key, new byte[100], true);
        }
        assertEquals(0, table.replacingShare());
        for (byte i = 0; i < 10; i++) {
            byte[] key = {2, i};
            table.put(RowHash.of(0, key), 0, key, RowChanges.DELETED, false);
        }
        assertEquals(1, table.replacingShare());
        records.retire();
    }

    private static NewerRows pin(Table table) {
        return new PinnedTables(table, null, new LongAdder());
    }

    private static void requireRange(NavigableMap<byte[], byte[]> model, Table table, byte[] from) {
        List<byte[]> expected = model.tailMap(from).keySet().stream()
                .filter(key -> model.get(key) != RowChanges.DELETED)
                .limit(6)
                .toList();
        byte[] to = expected.size() == 6 ? expected.get(5) : null;
        NewerRows pinned = pin(table);
        List<RowCursor> cursors = pinned.cursors(from, to, true);
        List<byte[]> found = new ArrayList<>();
        for (RowCursor cursor : cursors) {
            for (cursor.seekToLast(); cursor.valid(); cursor.prev()) {
                found.add(cursor.key());
                assertRow(model.get(cursor.key()), cursor.value());
            }
            cursor.close();
        }
        pinned.close();
        found.sort(Arrays::compareUnsigned);
        assertArrayEquals(expected.stream().limit(5).toArray(), found.toArray());
    }

    private static void assertRow(byte[] expected, byte[] found) {
        assertArrayEquals(expected, found);
        assertEquals(expected == RowChanges.DELETED, found == RowChanges.DELETED);
    }

    private static byte[] row(Random random) {
        byte[] row = new byte[random.nextInt(random.nextInt(500) == 0 ? 400_000 : random.nextInt(20) == 0 ? 600 : 30)];
        random.nextBytes(row);
        return random.nextInt(5) == 0 ? RowChanges.DELETED : row;
    }

    /** Keys with beginnings in common, of few symbols, zeros among them. */
    private static final class Keys {
        private final Random random;
        private final byte[] beginning;
        private final int symbols;

        Keys(Random random) {
            this.random = random;
            this.beginning = new byte[random.nextInt(20)];
            this.symbols = 1 + random.nextInt(random.nextBoolean() ? 3 : 256);
            random.nextBytes(beginning);
        }

        byte[] next() {
            int common = random.nextInt(8) == 0 ? random.nextInt(beginning.length + 1) : beginning.length;
            byte[] key = Arrays.copyOf(Arrays.copyOf(beginning, common), common + random.nextInt(20));
            for (int at = common; at < key.length; at++) {
                key[at] = (byte) random.nextInt(symbols);
            }
            return key;
        }
    }

    /** Each range of the sort loses one key only. */
    @Test
    void sortsKeysThatMaximizeRecursionDepth() {
        Table table = new Table(Family.ROWS, new Records(0), 0);
        int count = 2_000;
        for (int i = 0; i < count; i++) {
            byte[] key = new byte[9 * i + 1];
            key[key.length - 1] = 1;
            table.add(0, key, FIRST);
        }
        SortedRun all = table.sorted(List.of());
        all.seekToFirst();
        for (int i = count - 1; i >= 0; i--, all.next()) {
            assertEquals(9 * i + 1, all.keyBytes());
        }
    }

    @Test
    void omitsDroppedRows() {
        Table table = new Table(Family.ROWS, new Records(0), 0);
        for (byte i = 9; i >= 0; i--) {
            table.add(0, new byte[] {i}, FIRST);
        }
        SortedRun left = table.sorted(List.of(
                new RowRange(Family.ROWS, new byte[] {1}, new byte[] {4}),
                new RowRange(Family.ROWS, new byte[] {2}, new byte[] {8}),
                new RowRange(Family.SCORES, new byte[] {0}, new byte[] {9})));
        List<Byte> keys = new ArrayList<>();
        for (left.seekToFirst(); left.valid(); left.next()) {
            keys.add(left.key()[0]);
        }
        assertEquals("[0, 8, 9]", keys.toString());
    }

    @Test
    void onlyThreadsThatMayBlockRunLargeSorts() {
        Table table = new Table(Family.ROWS, new Records(0), 0);
        int refused = 0;
        for (int i = 0; i < 300_000; i++) {
            table.add(0, ByteBuffer.allocate(4).putInt(Integer.reverse(i)).array(), FIRST);
            if (i >= 20_000 && i % 100 == 0) {
                List<RowCursor> cursors;
                try {
                    cursors = pin(table).cursors(FIRST, null, false);
                    assertTrue(i > 20_000, "the first one has all to sort");
                } catch (WouldBlockException e) {
                    refused++;
                    cursors = pin(table).cursors(FIRST, null, true);
                }
                assertTrue(cursors.size() <= 20, cursors.size() + " runs");
            }
        }
        assertTrue(refused < 10, "refused " + refused);
    }

    @Test
    void repeatedOverwritesReuseSpaceUntilSealed() {
        Records records = new Records(0);
        Table table = new Table(Family.ROWS, records, 0);
        for (int length = 1; length <= 200; length++) {
            table.put(7, 0, FIRST, new byte[length], false);
        }
        long bytes = records.bytes();
        assertTrue(bytes < 1000, bytes + " bytes");
        records.seal();
        table.put(7, 0, FIRST, new byte[1], false);
        assertTrue(records.bytes() > bytes, "what is sealed stays as it is");
    }

    @Test
    void aReaderNeverSeesAPartialRow() throws InterruptedException {
        Table table = new Table(Family.ROWS, new Records(1 << 20), 0);
        table.put(7, 0, FIRST, new byte[4000], false);
        Thread writer = new Thread(() -> {
            for (int i = 0; i < 300_000; i++) {
                byte[] row = new byte[4000 - i % 100];
                Arrays.fill(row, (byte) (i % 100));
                table.put(7, 0, FIRST, row, false);
            }
        });
        writer.start();
        while (writer.isAlive()) {
            byte[] row = table.find(7, 0, FIRST);
            byte[] whole = new byte[4000 - row[0]];
            Arrays.fill(whole, row[0]);
            assertArrayEquals(whole, row);
        }
        writer.join();
    }

    /** A reader may stand at the very slot that the next key takes. */
    @Test
    void aReaderDoesNotFindTheKeyThatTakesItsSlot() throws InterruptedException {
        Table table = new Table(Family.ROWS, new Records(0), 0);
        AtomicInteger hash = new AtomicInteger();
        Thread writer = new Thread(() -> {
            for (int i = 0; i < 300_000; i++) {
                byte[] key = ByteBuffer.allocate(4).putInt(i).array();
                hash.set(RowHash.of(key));
                table.put(hash.get(), 0, key, key, false);
            }
        });
        writer.start();
        while (writer.isAlive()) {
            assertNull(table.find(hash.get(), 0, FIRST));
        }
        writer.join();
    }

    /** The tombstone may hide a row in an older layer, so a second deletion must be flushed too. */
    @Test
    void aKeyThatIsPutAgainIsNewOnlyIfItWasNewAtFirst() {
        for (boolean wasNew : new boolean[] {false, true}) {
            Table table = new Table(Family.ROWS, new Records(0), 0);
            table.put(7, 0, FIRST, new byte[1], wasNew);
            for (int i = 0; i < 1000; i++) {
                table.put(7, 0, FIRST, RowChanges.DELETED, false);
                table.put(7, 0, FIRST, new byte[] {(byte) i}, true);
                assertArrayEquals(new byte[] {(byte) i}, table.find(7, 0, FIRST));
            }
            table.put(7, 0, FIRST, RowChanges.DELETED, false);
            assertEquals(wasNew ? 0 : 1, table.sorted(List.of()).size());
            assertEquals(wasNew ? 0 : 1, table.deletions());
        }
    }

    @Test
    void openCursorPreventsReuseOfItsMemory() {
        Records records = new Records(1 << 20);
        Table table = new Table(Family.ROWS, records, 0);
        table.put(7, 0, FIRST, new byte[] {1}, false);
        table.publish();
        List<RowCursor> cursors = pin(table).cursors(FIRST, null, true);
        records.retire();
        assertNull(table.find(7, 0, FIRST));
        new Table(Family.ROWS, new Records(1 << 20), 0).put(7, 0, FIRST, new byte[] {2}, false);
        try (RowCursor cursor = cursors.get(0)) {
            cursor.seekToFirst();
            assertArrayEquals(new byte[] {1}, cursor.value());
        }
    }
}
