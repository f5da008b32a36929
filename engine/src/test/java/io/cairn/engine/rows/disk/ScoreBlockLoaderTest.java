package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.peer.Await;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks which flushed scores an event loop can read without a disk thread. */
final class ScoreBlockLoaderTest {
    private final Random random = new Random(1);
    private RocksRowStore store;

    @BeforeEach
    void open(@TempDir Path directory) {
        store = RocksRowStore.open(
                directory.resolve("rows"),
                RocksOptions.small().withRowCacheBytes(0).withWriteBufferBytes(8 << 20));
    }

    @AfterEach
    void close() {
        store.close();
    }

    /** Flushes random scores of one sorted set, and waits for the loader. */
    private void flush(int rows) throws Exception {
        flush(rows, 20);
    }

    private void flush(int rows, int keyBytes) throws Exception {
        RowBatch batch = store.newBatch();
        for (int i = 0; i < rows; i++) {
            byte[] key = ByteBuffer.allocate(keyBytes)
                    .putLong(1)
                    .putLong(random.nextLong() >>> 1)
                    .putInt(random.nextInt())
                    .array();
            batch.put(Family.SCORES, key, new byte[0]);
        }
        store.write(batch);
        store.flush();
        Await.await("the loader has ended", () -> store.readPool().threads().load() == 0);
    }

    private int rowsInMemory() {
        int count = 0;
        try (RowCursor rows = store.cursor(Family.SCORES, new byte[0], null, ReadMode.MEMORY)) {
            for (rows.seekToFirst(); rows.valid(); rows.next()) {
                count++;
            }
        }
        return count;
    }

    @Test
    void loadsALargeFlushWhileTheScoresFitIntoTheCache() throws Exception {
        flush(ScoreBlockLoader.MIN_ROWS);
        assertEquals(ScoreBlockLoader.MIN_ROWS, rowsInMemory());

        flush(2 * ScoreBlockLoader.MIN_ROWS); // exceeds an eighth of the block cache
        assertThrows(WouldBlockException.class, this::rowsInMemory);
    }

    @Test
    void leavesASmallFlushToItsReaders() throws Exception {
        flush(ScoreBlockLoader.MIN_ROWS / 2);
        assertThrows(WouldBlockException.class, this::rowsInMemory);
    }

    @Test
    void doesNotLoadScoresThatFitOnlyWhileTheyAreCompressed() throws Exception {
        flush(2000, 3000);
        AtomicInteger reads = new AtomicInteger();
        DiskReads.injectFaults(
                mode -> reads.addAndGet(Thread.currentThread().getName().startsWith("read-") ? 1 : 0));
        try {
            flush(ScoreBlockLoader.MIN_ROWS);
        } finally {
            DiskReads.injectFaults(null);
        }
        assertEquals(0, reads.get());
    }
}
