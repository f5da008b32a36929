package io.cairn.engine.keyspace.batch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.GapCursor;
import io.cairn.engine.rows.Gaps;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.testing.Seeded;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RowOverlayTest {
    private static byte[] key(int number) {
        return new byte[] {(byte) number};
    }

    private static RowCursor over(RowOverlay overlay, MemoryRowStore store, byte[] from, byte[] to) {
        GapCursor.Opener stored = (low, high, isLimited) -> store.cursor(Family.ROWS, low, high, ReadMode.DISK);
        return GapCursor.merged(() -> overlay, stored, new Gaps(), from, to, true);
    }

    private static List<String> rows(RowCursor cursor) {
        List<String> rows = new ArrayList<>();
        try (cursor) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                rows.add(cursor.key()[0] + "=" + cursor.value()[0]);
            }
        }
        return rows;
    }

    /** The batch of a thread may have nothing to do for long, and a heap may have room for few such commands. */
    @Test
    void retainsNothingAfterRollback() throws InterruptedException {
        RowOverlay overlay = new RowOverlay(Family.ROWS);
        UndoLog undo = new UndoLog();
        WeakReference<byte[]> row = change(overlay, undo);
        undo.rollback(0);
        for (int i = 0; i < 1_000 && row.get() != null; i++) {
            System.gc();
            Thread.sleep(1);
        }
        assertNull(row.get());
        overlay.clear(); // uses it, so that it is not garbage itself
    }

    private static WeakReference<byte[]> change(RowOverlay overlay, UndoLog undo) {
        byte[] row = new byte[1];
        overlay.put(key(1), row, true, undo);
        return new WeakReference<>(row);
    }

    /** What a cursor shows is the same for the first ones of a batch, which look at all rows, and for later ones. */
    @Seeded(runs = 20)
    void cursorsReflectInsertionsAndDeletions(long seed) {
        Random random = new Random(seed);
        try (MemoryRowStore store = new MemoryRowStore()) {
            RowBatch stored = store.newBatch();
            TreeMap<Integer, Integer> committed = new TreeMap<>();
            for (int i = 0; i < 30; i++) {
                int key = random.nextInt(100);
                committed.put(key, i);
                stored.put(Family.ROWS, key(key), key(i));
            }
            store.write(stored);
            RowOverlay overlay = new RowOverlay(Family.ROWS);
            UndoLog undo = new UndoLog();
            TreeMap<Integer, Integer> model = new TreeMap<>(committed);
            for (int step = 0; step < 400; step++) {
                int enclosing = undo.savepoint();
                int savepoint = undo.newSavepoint();
                TreeMap<Integer, Integer> before = new TreeMap<>(model);
                for (int i = random.nextInt(4); i > 0; i--) {
                    int key = random.nextInt(100);
                    boolean deletes = random.nextInt(3) == 0;
                    byte[] value = deletes ? RowChanges.DELETED : key(step % 100);
                    overlay.put(key(key), value, false, undo);
                    if (deletes) {
                        model.remove(key);
                    } else {
                        model.put(key, step % 100);
                    }
                }
                if (random.nextInt(4) == 0) {
                    undo.rollback(savepoint);
                    model = before;
                }
                undo.release(savepoint, enclosing);
                if (random.nextInt(5) == 0) {
                    int from = random.nextInt(100);
                    int to = from + random.nextInt(100 - from);
                    List<String> expected = new ArrayList<>();
                    model.subMap(from, to).forEach((key, value) -> expected.add(key + "=" + value));
                    assertEquals(expected, rows(over(overlay, store, key(from), key(to))));
                }
                if (random.nextInt(100) == 0) {
                    overlay.clear();
                    undo.clear();
                    model = new TreeMap<>(committed);
                }
            }
        }
    }
}
