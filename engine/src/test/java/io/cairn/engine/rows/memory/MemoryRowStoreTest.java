package io.cairn.engine.rows.memory;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowStoreContract;
import io.cairn.engine.rows.RowView;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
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
                    store.random(Family.ROWS, row(4, 0), row(5, 0), rows, 64, ReadOptions.MEMORY, random);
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
