package io.cairn.engine.rows.buffer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadOptions;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rows wait, are found meanwhile, go in order and as whole batches. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
class PendingRowsTest {
    private static final long WINDOW_BYTES = 1 << 14;

    @Test
    void findsWhatWaitsAndForgetsWhatIsApplied() {
        CountDownLatch blocked = new CountDownLatch(1);
        PendingRows rows = new PendingRows(batch -> await(blocked), 1 << 20);
        rows.add(meta("k", "one"));
        rows.add(meta("k", "two"));
        assertArrayEquals(bytes("two"), rows.find(Family.META, 7, 1, bytes("k")));
        BatchRows gone = new BatchRows();
        gone.deleteMeta(7, 1, bytes("k"));
        gone.put(Family.SCORES, bytes("s"), bytes("row"));
        rows.add(gone);
        assertSame(RowChanges.DELETED, rows.find(Family.META, 7, 1, bytes("k")));
        assertNull(rows.find(Family.META, 7, 2, bytes("k")));
        blocked.countDown();
        rows.drain();
        assertNull(rows.find(Family.META, 7, 1, bytes("k")));
        assertEquals(0, rows.rows());
        rows.close();
    }

    /** Rows are placed in the window later than they are added, and the batch may go on meanwhile. */
    @Test
    void findsRowsOfABatchThatHasOthersByNow() {
        PendingRows rows = new PendingRows(batch -> {}, 1 << 20);
        BatchRows batch = new BatchRows(Long.MAX_VALUE, rows::place);
        batch.putMeta(7, 1, bytes("k"), bytes("one"));
        rows.add(batch);
        batch.clear();
        batch.putMeta(7, 1, bytes("k"), bytes("never written"));
        assertArrayEquals(bytes("one"), rows.find(Family.META, 7, 1, bytes("k")));
        rows.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1_000})
    void settlesOnlyForRangesThatWait(int count) {
        CountDownLatch blocked = new CountDownLatch(1);
        PendingRows rows = new PendingRows(batch -> await(blocked), 1 << 20);
        BatchRows batch = new BatchRows();
        for (int i = 0; i < count; i++) {
            batch.put(Family.SYSTEM, bytes("b" + i), bytes("row"));
        }
        rows.add(batch);
        // None of these waits for the blocked application.
        rows.settle(Family.SYSTEM, bytes("c"), null, ReadOptions.DISK);
        rows.settle(Family.SYSTEM, bytes("a"), bytes("b"), ReadOptions.DISK);
        rows.settle(Family.SCORES, bytes(""), null, ReadOptions.DISK);
        blocked.countDown();
        rows.settle(Family.SYSTEM, bytes("a"), null, ReadOptions.DISK);
        assertEquals(0, rows.rows());
        rows.close();
    }

    /** A key's row is always the newest that was added before the look, wherever it is just then. */
    @Test
    void losesNothingBetweenWindows() throws InterruptedException {
        AtomicLong stored = new AtomicLong();
        AtomicInteger batches = new AtomicInteger();
        PendingRows rows = new PendingRows(
                batch -> {
                    batches.incrementAndGet();
                    stored.set(counterIn(batch));
                },
                WINDOW_BYTES);
        AtomicLong written = new AtomicLong();
        AtomicLong wrong = new AtomicLong();
        Thread reader = new Thread(() -> {
            while (written.get() < 50_000) {
                long before = written.get();
                byte[] row = rows.find(Family.META, 1, 0, bytes("counter"));
                long found = row == null ? stored.get() : ByteBuffer.wrap(row).getLong();
                if (found < before) {
                    wrong.set(before);
                }
            }
        });
        reader.start();
        for (long number = 1; number <= 50_000; number++) {
            BatchRows batch = new BatchRows();
            batch.putMeta(
                    1,
                    0,
                    bytes("counter"),
                    ByteBuffer.allocate(8).putLong(number).array());
            while (rows.isBehind()) {
                Thread.onSpinWait();
            }
            batch.putMeta((int) number, 0, bytes("other" + number % 1000), new byte[20]);
            rows.add(batch);
            written.set(number);
        }
        reader.join();
        rows.drain();
        assertEquals(0, wrong.get());
        assertEquals(50_000, stored.get());
        assertTrue(batches.get() > 10, "windows: " + batches.get());
        rows.close();
    }

    /** The first key in order is the counter's: its row follows header, type, family, lengths and key. */
    private static long counterIn(byte[] batch) {
        return ByteBuffer.wrap(batch).getLong(12 + 2 + 1 + 4 + "counter".length() + 1);
    }

    /** A batch that writes has locks: if it waited here, all would. */
    @Test
    void neverWaitsForTheApplierButSaysThatItIsBehind() {
        CountDownLatch blocked = new CountDownLatch(1);
        PendingRows rows = new PendingRows(batch -> await(blocked), WINDOW_BYTES);
        int added = 0;
        while (!rows.isBehind()) {
            rows.add(meta("k" + added++, "x".repeat(2000)));
        }
        assertTrue(added <= 2 * (3 * WINDOW_BYTES / 2000 + 1), "added " + added);
        for (int i = 0; i < 100; i++) {
            rows.add(meta("more" + i, "x".repeat(2000)));
        }
        blocked.countDown();
        rows.drain();
        assertFalse(rows.isBehind());
        assertEquals(0, rows.rows());
        rows.close();
    }

    /** Else several of them would become one batch, which may be more than RocksDB takes. */
    @Test
    void isBehindWithOneLargeBatchThatWaits() {
        CountDownLatch blocked = new CountDownLatch(1);
        PendingRows rows = new PendingRows(batch -> await(blocked), WINDOW_BYTES);
        int added = 0;
        while (!rows.isBehind()) {
            rows.add(meta("k" + added++, "x".repeat(3 * (int) WINDOW_BYTES)));
            Thread.onSpinWait();
        }
        assertTrue(added <= 2, "one is applied, one waits, but " + added + " were added");
        blocked.countDown();
        rows.drain();
        assertFalse(rows.isBehind());
        rows.close();
    }

    @Test
    void isNotBehindWhenClosed() {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch blocked = new CountDownLatch(1);
        PendingRows rows = new PendingRows(
                batch -> {
                    begun.countDown();
                    await(blocked);
                },
                WINDOW_BYTES);
        rows.add(meta("first", "row"));
        await(begun); // else it would take what is added below, and not be behind for that reason
        for (int i = 0; !rows.isBehind(); i++) {
            rows.add(meta("k" + i, "x".repeat(2000)));
        }
        Thread closer = new Thread(rows::close);
        closer.start();
        while (rows.isBehind()) {
            Thread.onSpinWait();
        }
        StorageException refused = assertThrows(StorageException.class, () -> rows.add(meta("k", "row")));
        assertEquals("row store is closed", refused.getMessage());
        blocked.countDown();
        assertDoesNotThrow(() -> closer.join());
    }

    /** A full disk is no failure: its rows wait, and nobody waits for them. */
    @Test
    void rowsThatTheDiskHasNoRoomForAreAppliedWhenItHas() {
        AtomicBoolean full = new AtomicBoolean(true);
        PendingRows rows = new PendingRows(
                batch -> {
                    if (full.get()) {
                        throw new StoreFullException("no space");
                    }
                },
                WINDOW_BYTES);
        rows.add(meta("first", "row"));
        assertThrows(StoreFullException.class, rows::drain);
        rows.requireRoom(); // in memory
        for (int i = 0; i < 100; i++) {
            rows.add(meta("k" + i, "x".repeat(2000))); // as if they were logged already
        }
        assertThrows(StoreFullException.class, rows::requireRoom);
        assertArrayEquals(bytes("row"), rows.find(Family.META, 7, 1, bytes("first")));
        full.set(false);
        rows.drain();
        rows.requireRoom();
        assertEquals(0, rows.rows());
        rows.close();
    }

    @Test
    void aFailureStaysAndIsTold() {
        StorageException cause = new StorageException("disk is gone");
        PendingRows rows = new PendingRows(
                batch -> {
                    throw cause;
                },
                WINDOW_BYTES);
        rows.add(meta("k", "row"));
        assertThrows(StorageException.class, rows::drain);
        StorageException later = assertThrows(StorageException.class, () -> rows.add(meta("k", "other")));
        assertSame(cause, later.getCause());
        assertThrows(StorageException.class, rows::drain);
        assertArrayEquals(bytes("row"), rows.find(Family.META, 7, 1, bytes("k")));
        rows.close();
    }

    /** Else the thread would be gone, those that wait for it would wait for ever, and the next window would take this one's place. */
    @Test
    void anErrorOfWhateverKindIsAFailure() throws InterruptedException {
        PendingRows rows = new PendingRows(
                batch -> {
                    throw new StackOverflowError("of a test");
                },
                WINDOW_BYTES);
        Thread writer = new Thread(() -> {
            for (int i = 0; ; i++) {
                rows.add(meta("k" + i, "x".repeat(2000)));
            }
        });
        AtomicReference<Throwable> end = new AtomicReference<>();
        writer.setUncaughtExceptionHandler((thread, e) -> end.set(e));
        writer.start();
        writer.join();
        assertInstanceOf(StorageException.class, end.get());
        assertThrows(StorageException.class, rows::drain);
        assertEquals(2000, rows.find(Family.META, 7, 1, bytes("k0")).length);
        rows.close();
    }

    @Test
    void goesOnWhenMemoryWasShort() {
        AtomicInteger attempts = new AtomicInteger();
        PendingRows rows = new PendingRows(
                batch -> {
                    if (attempts.incrementAndGet() <= 3) {
                        throw new OutOfMemoryError("of a test");
                    }
                },
                WINDOW_BYTES);
        rows.add(meta("k", "row"));
        while (rows.rows() > 0) {
            Thread.onSpinWait();
        }
        assertEquals(4, attempts.get());
        rows.add(meta("k", "other"));
        rows.drain();
        rows.close();
    }

    private static BatchRows meta(String key, String row) {
        BatchRows batch = new BatchRows();
        batch.putMeta(7, 1, bytes(key), bytes(row));
        return batch;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
