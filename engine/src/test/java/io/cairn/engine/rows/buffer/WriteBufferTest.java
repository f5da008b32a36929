package io.cairn.engine.rows.buffer;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.NewerRows;
import io.cairn.engine.rows.RowChanges;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.StoreFullException;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that buffered rows are readable, and are flushed in order and as whole batches. */
class WriteBufferTest {
    private static final long WINDOW_BYTES = 1 << 14;

    @TempDir
    Path directory;

    private final CountDownLatch blocked = new CountDownLatch(1);
    private WriteBuffer rows;

    private void open(Consumer<Memtable> target) {
        rows = new WriteBuffer((memtable, progress) -> target.accept(memtable), WINDOW_BYTES, directory, 0);
    }

    @AfterEach
    void close() {
        blocked.countDown();
        rows.close();
    }

    @Test
    void findsBufferedRowsAndReleasesFlushedOnes() {
        open(memtable -> {});
        rows.add(meta("k", "one"));
        BatchRows batch = meta("k", "two");
        rows.add(batch);
        batch.clear();
        batch.putMeta(7, 1, bytes("k"), bytes("never written"));
        assertArrayEquals(bytes("two"), find("k"));
        BatchRows gone = new BatchRows();
        gone.deleteMeta(7, 1, bytes("k"));
        gone.put(Family.SCORES, bytes("s"), bytes("row"));
        rows.add(gone);
        assertSame(RowChanges.DELETED, find("k"));
        assertNull(rows.find(Family.META, 7, 2, bytes("k")));
        rows.flush();
        assertNull(find("k"));
        assertFalse(rows.hasRows(Family.SCORES));
    }

    @Test
    @Timeout(60)
    void releasesALongRowAfterItsFlush() throws InterruptedException {
        open(memtable -> await(blocked));
        WeakReference<byte[]> row = addLongRow();
        while (!Files.exists(directory.resolve("buffer-1"))) { // the journal now refers to the memtable's records
            Thread.sleep(10);
        }
        blocked.countDown();
        rows.flush();
        while (row.get() != null) {
            System.gc();
            Thread.sleep(10);
        }
        assertEquals(0, rows.excessBytes());
    }

    private WeakReference<byte[]> addLongRow() {
        byte[] row = new byte[1 << 20];
        BatchRows batch = new BatchRows();
        batch.put(Family.ROWS, bytes("k"), row);
        rows.add(batch);
        return new WeakReference<>(row);
    }

    @Test
    void returnsNoOutdatedValueWhileACommitDeletesANewerOne() {
        open(memtable -> await(blocked));
        byte[] older = MetaRow.of(ValueType.STRING, Encoding.RAW, false, 1, new byte[2 * (int) WINDOW_BYTES]);
        byte[] newer = older.clone();
        newer[newer.length - 1] = 1;
        BatchRows batch = new BatchRows(Long.MAX_VALUE, true);
        batch.putMeta(7, 1, bytes("k"), older);
        rows.add(batch); // fills the memtable, whose flush is blocked
        batch = new BatchRows(Long.MAX_VALUE, true);
        batch.replaceValue(7, 1, bytes("k"), newer);
        rows.add(batch);
        assertArrayEquals(newer, find("k"));

        batch = new BatchRows(Long.MAX_VALUE, true);
        batch.deleteValue(7, 1, bytes("k")); // the first half of a DEL
        rows.add(batch);
        assertArrayEquals(SplitRow.head(newer), find("k"));
    }

    /** A key's row is always the newest that was added before the look, wherever it is just then, and though cursors keep old windows. */
    @Test
    void losesNothingAcrossMemtableSwitches() throws InterruptedException {
        AtomicLong stored = new AtomicLong();
        AtomicInteger memtables = new AtomicInteger();
        byte[] counter = bytes("counter");
        open(memtable -> {
            memtables.incrementAndGet();
            stored.set(ByteBuffer.wrap(memtable.table(Family.META).find(1, 0, counter))
                    .getLong());
        });
        AtomicLong written = new AtomicLong();
        AtomicLong wrong = new AtomicLong();
        Thread reader = new Thread(() -> {
            while (written.get() < 50_000) {
                long before = written.get();
                NewerRows pinned = rows.pin(Family.META);
                pinned.cursors(new byte[0], null, true);
                byte[] row = rows.find(Family.META, 1, 0, counter);
                long found = row == null ? stored.get() : ByteBuffer.wrap(row).getLong();
                if (found < before || found > 50_000) {
                    wrong.set(before);
                }
                pinned.close();
            }
        });
        reader.start();
        for (long number = 1; number <= 50_000; number++) {
            BatchRows batch = new BatchRows();
            batch.putMeta(1, 0, counter, ByteBuffer.allocate(8).putLong(number).array());
            while (rows.isBehind()) {
                LockSupport.parkNanos(1);
            }
            batch.putMeta((int) number % 1000, 0, bytes("other" + number % 1000), new byte[20]);
            rows.add(batch);
            written.set(number);
        }
        reader.join();
        rows.flush();
        assertEquals(0, wrong.get());
        assertEquals(50_000, stored.get());
        assertTrue(memtables.get() > 10, "windows: " + memtables.get());
    }

    /** A batch that writes has locks: if it waited here, all would. */
    @Test
    void reportsBackPressureInsteadOfWaitingForAFlush() {
        open(memtable -> await(blocked));
        int added = 0;
        while (!rows.isBehind()) {
            rows.add(meta("k" + added++, "x".repeat(2000)));
        }
        assertTrue(added <= 3 * WINDOW_BYTES / 2000, "added " + added);
        for (int i = 0; i < 100; i++) {
            rows.add(meta("more" + i, "x".repeat(2000)));
        }
        blocked.countDown();
        rows.flush();
        assertFalse(rows.isBehind());
        assertFalse(rows.hasRows(Family.META));
    }

    /** Else several of them would become one batch, which may be more than RocksDB takes. */
    @Test
    void reportsBackPressureWithOneLargePendingBatch() {
        open(memtable -> await(blocked));
        int added = 0;
        while (!rows.isBehind()) {
            rows.add(meta("k" + added++, "x".repeat(2 * (int) Records.HEAP_BYTES_MAX)));
        }
        assertTrue(added <= 2, "one is flushed, one waits, but " + added + " were added");
        assertTrue(rows.excessBytes() >= Records.HEAP_BYTES_MAX);
        blocked.countDown();
        rows.flush();
        assertFalse(rows.isBehind());
        assertEquals(0, rows.excessBytes());
    }

    @Test
    void backgroundWritersWaitUntilAVeryLargeRowIsFlushed() {
        open(memtable -> await(blocked));
        rows.add(meta("large", "x".repeat(2 * (int) Records.HEAP_BYTES_MAX)));
        while (rows.isBehind()) {
            Thread.onSpinWait(); // until the flush has begun
        }
        boolean waits = rows.isNearlyBehind();
        blocked.countDown();
        rows.flush();
        assertTrue(waits);
        assertFalse(rows.isNearlyBehind());
    }

    @Test
    void recoversNoMoreOfTheJournalThanItsMemtablesCanHold() {
        String row = "x".repeat(100_000);
        int count = (int) (3 * Records.HEAP_BYTES_MAX / row.length());
        rows = new WriteBuffer((memtable, progress) -> {}, 8 * Records.HEAP_BYTES_MAX, directory, 0);
        for (int i = 0; i < count; i++) {
            rows.add(meta("k" + i, row));
        }
        rows.awaitJournal();
        rows.close();

        open(memtable -> await(blocked));
        assertArrayEquals(bytes(row), findRecovered("k" + count / 4));
        assertNull(findRecovered("k" + (count - 1)), "it is left to the replay of the WAL");
    }

    @Test
    void reportsNoBackPressureWhenClosed() throws InterruptedException {
        open(memtable -> await(blocked));
        rows.add(meta("first", "x".repeat((int) WINDOW_BYTES)));
        while (!rows.isFlushing()) {
            Thread.onSpinWait(); // else it would take what is added below, and not be behind for that reason
        }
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
        closer.join();
    }

    /** A full disk is no failure: its rows wait, and nobody waits for them. */
    @Test
    void retriesTheFlushWhenDiskSpaceIsAvailable() {
        AtomicBoolean full = new AtomicBoolean(true);
        open(memtable -> {
            if (full.get()) {
                throw new StoreFullException("no space");
            }
        });
        rows.add(meta("first", "row"));
        assertThrows(StoreFullException.class, rows::flush);
        rows.requireSpace(); // in memory
        for (int i = 0; i < 100; i++) {
            rows.add(meta("k" + i, "x".repeat(2000))); // as if they were logged already
        }
        assertThrows(StoreFullException.class, rows::requireSpace);
        assertFalse(rows.isBehind());
        assertArrayEquals(bytes("row"), find("first"));
        full.set(false);
        while (rows.hasRows(Family.META)) {
            LockSupport.parkNanos(1_000_000); // nobody has to ask for it
        }
        rows.requireSpace();
    }

    @Test
    void failureIsPermanentAndReported() {
        StorageException cause = new StorageException("disk is gone");
        open(memtable -> {
            throw cause;
        });
        rows.add(meta("k", "row"));
        assertThrows(StorageException.class, rows::flush);
        StorageException later = assertThrows(StorageException.class, () -> rows.add(meta("k", "other")));
        assertSame(cause, later.getCause());
        assertSame(cause, rows.failure());
        assertThrows(StorageException.class, rows::flush);
        assertArrayEquals(bytes("row"), find("k"));
    }

    /** Else the thread would be gone, those that wait for it would wait for ever, and the next window would take this one's place. */
    @Test
    void anyErrorCountsAsAFailure() {
        open(memtable -> {
            throw new StackOverflowError("of a test");
        });
        assertThrows(StorageException.class, () -> {
            for (int i = 0; ; i++) {
                rows.add(meta("k" + i % 20, "x".repeat(2000)));
            }
        });
        assertThrows(StorageException.class, rows::flush);
        assertEquals(2000, find("k0").length);
    }

    @Test
    void retriesTheFlushAfterOutOfMemoryError() {
        AtomicInteger attempts = new AtomicInteger();
        open(memtable -> {
            if (attempts.incrementAndGet() <= 3) {
                throw new OutOfMemoryError("of a test");
            }
        });
        rows.add(meta("k", "x".repeat((int) WINDOW_BYTES)));
        while (rows.hasRows(Family.META)) {
            LockSupport.parkNanos(1_000_000);
        }
        assertEquals(4, attempts.get());
        rows.add(meta("k", "other"));
        rows.flush();
    }

    /** The JVM would free the chunks that the pool drops only in a full collection. */
    @Test
    void flushesReuseTheChunksOfTwoFullMemtables() {
        int memtableChunks = 24;
        rows = new WriteBuffer((memtable, progress) -> {}, (long) memtableChunks * Chunks.BYTES, directory, 0);
        Set<ByteBuffer> allocated = Collections.newSetFromMap(new IdentityHashMap<>());
        int chunks = 2 * (int) (Memtable.directBytes(memtableChunks));
        for (int flush = 0; flush < 3; flush++) {
            List<ByteBuffer> used = Stream.generate(Chunks::take).limit(chunks).toList();
            allocated.addAll(used);
            used.forEach(Chunks::recycle);
        }
        assertEquals(chunks, allocated.size());
    }

    private byte[] find(String key) {
        return rows.find(Family.META, 7, 1, bytes(key));
    }

    private byte[] findRecovered(String key) {
        return rows.find(Family.META, RowHash.of(1, bytes(key)), 1, bytes(key));
    }

    private static BatchRows meta(String key, String row) {
        BatchRows batch = new BatchRows();
        batch.putMeta(7, 1, bytes(key), bytes(row));
        return batch;
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
