package io.cairn.engine.rows.memory;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowStoreContract;
import io.cairn.engine.rows.RowView;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

class MemoryRowStoreTest extends RowStoreContract {
    @Override
    protected RowStore open(Path where) {
        return new MemoryRowStore();
    }

    @Test
    void accountsForItsMemoryUsage() {
        for (int i = 0; i < 1000; i++) {
            put(1, "key" + i, "some value");
        }
        write(batch -> batch.put(Family.ROWS, row(4, 1), bytes("abc")));
        for (int i = 0; i < 1000; i++) {
            put(1, "key" + i, "v");
        }
        assertEquals(1000, store.stats().get("meta_rows"));
        store.drop(List.of(new RowRange(Family.META, fullKey(0, ""), fullKey(9, ""))));
        assertEquals(15 + MemoryRowStore.INDEXED_ROW_BYTES, store.stats().get("live_data_bytes"));
        write(batch -> batch.delete(Family.ROWS, row(4, 1)));
        assertEquals(0, store.stats().get("live_data_bytes"));
    }

    @Test
    void countsTheUnusedPartOfABufferUntilItIsReplaced() {
        put(1, "k", "x".repeat(300));
        long overhead = bytesUsed() - 300;
        // Pairs of a length that is written and the bytes that the row then takes.
        int max = RowNode.MAX_BUFFERED_BYTES;
        int[][] steps = {
            {200, 300},
            {300, 300},
            {199, 199},
            {200, 200},
            {9, 9},
            {1, 9},
            {0, 0},
            {max + 1, max + 1},
            {max, max},
            {max - 1, max},
            {max + 2, max + 2},
            {max + 1, max + 1},
            {30, 30},
            {25, 30}
        };
        for (int[] step : steps) {
            put(1, "k", "y".repeat(step[0]));
            assertEquals("y".repeat(step[0]), meta(1, "k"));
            assertEquals(step[1], bytesUsed() - overhead, "after a row of " + step[0] + " bytes");
        }
        write(batch -> batch.deleteMeta(hash(1, "k"), 1, bytes("k")));
        assertEquals(0, bytesUsed());
    }

    private long bytesUsed() {
        return Objects.requireNonNull(store.usage()).bytes();
    }

    @Test
    void overwritesChangeNoArrayThatACallerHas() {
        byte[] written = bytes("old");
        write(batch -> {
            batch.putMeta(hash(1, "a"), 1, bytes("a"), written);
            batch.putMeta(hash(1, "b"), 1, bytes("b"), written); // as COPY does
        });
        byte[] read = store.meta(hash(1, "a"), 1, bytes("a"), ReadMode.MEMORY);
        try (RowCursor cursor = store.cursor(Family.META, fullKey(1, ""), null, ReadMode.MEMORY)) {
            cursor.seekToFirst();
            put(1, "a", "new");
            assertEquals("old", text(cursor.value()));
        }
        assertEquals("old", text(written));
        assertEquals("old", text(read));
        assertEquals("old", meta(1, "b"));
        assertEquals("ne", text(store.peekPrefix(hash(1, "a"), 1, bytes("a"), 2)));
    }

    /** A batch counts the heap of the copies that it holds. */
    @Test
    void reportsWhichRowsAreCopies() {
        for (int length : new int[] {0, 1, RowNode.MAX_BUFFERED_BYTES, RowNode.MAX_BUFFERED_BYTES + 1}) {
            put(1, "k", "x".repeat(length));
            byte[] row = Objects.requireNonNull(store.meta(hash(1, "k"), 1, bytes("k"), ReadMode.MEMORY));
            assertEquals(row != store.meta(hash(1, "k"), 1, bytes("k"), ReadMode.MEMORY), store.isCopy(row));
        }
    }

    /** An array that the store retains would survive a garbage collection. */
    @Test
    void overwritesOfASimilarLengthAllocateAndRetainNoArray() {
        RowNode node = new RowNode(0, bytes("k"), new byte[1000]);
        byte[][] rows = {new byte[800], new byte[1000], new byte[900]};
        ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < 3000; i++) {
            node.set(rows[i % rows.length]);
        }
        long allocated = threads.getCurrentThreadAllocatedBytes() - before;
        assertTrue(allocated < 100_000, allocated + " bytes");
        rows[2][0] = 1;
        assertArrayEquals(new byte[900], node.row());
    }

    @Test
    void samplesTheRowsOfOneCollectionUniformly() {
        int rows = 3000; // enough for several segments of the hash index
        write(batch -> {
            for (int i = 0; i < 2 * rows; i++) {
                batch.putNew(Family.ROWS, row(4, i), bytes(Integer.toString(i)));
                batch.putNew(Family.ROWS, row(5, i), bytes("other"));
            }
            for (int i = rows; i < 2 * rows; i++) {
                batch.delete(Family.ROWS, row(4, i));
            }
        });
        Random random = new Random(1);
        int[] counts = new int[rows];
        for (int drawn = 0; drawn < 100 * rows; ) {
            List<RowCursor.Pick> picks =
                    store.random(Family.ROWS, row(4, 0), row(5, 0), rows, 64, ReadMode.MEMORY, random);
            assertFalse(picks.isEmpty());
            picks.forEach(pick -> counts[Integer.parseInt(new String(pick.value(), StandardCharsets.UTF_8))]++);
            drawn += picks.size();
        }
        for (int count : counts) {
            assertTrue(count > 50 && count < 150, count + " draws");
        }
    }

    @Test
    void keepsNothingForCheckpointsThatAreClosed() {
        put(1, "k", "v");
        RowView checkpoint = store.checkpoint(directory.resolve("c"));
        put(1, "k", "w");
        assertEquals(1, store.stats().get("checkpoint_rows_kept"));
        checkpoint.close();
        checkpoint.close();
        assertEquals(0, store.stats().get("checkpoints_open"));
        assertEquals(0, store.stats().get("checkpoint_rows_kept"));
    }
}
