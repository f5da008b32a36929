package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.KeyFilterState;
import io.cairn.engine.rows.MetaKey;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.bulk.BulkLoad;
import io.cairn.engine.rows.rocks.DirectReads;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/** Compares the key filter of a store with a model. It asks the filter itself, because the row cache would hide an omission. */
class KeyFilterModelTest {
    private static final long POOL_BYTES = 2 << 20;
    private static final byte[] FLUSHED = {-1, -1, 'f'};

    @TempDir
    Path root;

    private final BitSet model = new BitSet();
    private RocksOptions options =
            RocksOptions.small().withRowCacheBytes(16 << 20).withWriteBufferBytes(128 << 10);
    private RocksRowStore store;
    private int generation;
    private int boots;
    private int namespace;
    private int nextKey;

    private enum Event {
        WRITES,
        DELETIONS,
        DROP,
        RESTART,
        CRASH,
        POWER_FAILURE,
        ROLLBACK,
        BULK_LOAD,
        STALE_FILE,
        CORRUPT_FILE,
        EARLIER_RELEASE
    }

    @AfterEach
    void close() {
        DiskReads.injectFaults(null);
        store.close();
    }

    @Seeded(runs = 2, longRuns = 40)
    void hasEveryKeyAfterEveryEvent(long seed) throws Exception {
        Random random = new Random(seed);
        open();
        List<Event> events = new ArrayList<>();
        Collections.nCopies(Tier.choose(1, 4), List.of(Event.values())).forEach(events::addAll);
        Collections.shuffle(events, random);
        for (Event event : events) {
            insert(500 + random.nextInt(1000));
            settle();
            apply(event, random);
            assertNoKeyIsHidden();
            settle();
            assertNoKeyIsHidden();
            assertEffective();
        }
    }

    private void apply(Event event, Random random) throws Exception {
        switch (event) {
            case WRITES -> insert(5000);
            case DELETIONS -> deleteAllBut(10);
            case DROP -> {
                store.drop(List.of(new RowRange(
                        Family.META, MetaKey.of(namespace, new byte[0]), MetaKey.of(namespace + 1, new byte[0]))));
                namespace++;
                model.clear();
            }
            case RESTART -> {
                insert(300);
                store.flush();
                reopen(KeyFilterState.READY);
            }
            case CRASH -> {
                insert(3000);
                store.awaitJournal();
                reopen(KeyFilterState.READY);
            }
            case POWER_FAILURE -> {
                insert(300);
                store.flush();
                BitSet durable = (BitSet) model.clone();
                insert(10);
                model.and(durable);
                boots++;
                reopen(KeyFilterState.READY);
            }
            case ROLLBACK -> { // with the file of a later state, which may lack the keys that return
                BitSet earlier = (BitSet) model.clone();
                store.link(root.resolve("store-" + (generation + 1)));
                deleteAllBut(0);
                insert(4000);
                store.compactions().compactUrgently();
                settle();
                replaceStore();
                model.clear();
                model.or(earlier);
            }
            case BULK_LOAD -> {
                model.set(nextKey, nextKey + 1000);
                nextKey += 1000;
                try (BulkLoad load = BulkLoad.begin(root.resolve("store-" + (generation + 1)), options)) {
                    model.stream().forEach(number -> put(load.newBatch(), number));
                    load.finish();
                }
                replaceStore();
                settle();
                reopen(KeyFilterState.READY); // although nothing has been flushed
            }
            case STALE_FILE -> {
                byte[] stale = Files.readAllBytes(file());
                insert(100);
                store.flush();
                reopenWith(stale);
            }
            case CORRUPT_FILE -> {
                byte[] corrupt = Files.readAllBytes(file());
                corrupt[random.nextInt(corrupt.length)] ^= (byte) (1 << random.nextInt(8));
                reopenWith(corrupt);
            }
            case EARLIER_RELEASE -> { // which leaves the file alone, and whose flush stores only the frame
                byte[] untouched = Files.readAllBytes(file());
                insert(100);
                store.flush();
                putFlushedRow(Arrays.copyOf(store.db().get(FLUSHED), Long.BYTES));
                reopenWith(untouched);
            }
        }
    }

    /** Forges the flush ID, so that the store accepts a file that lacks one key. */
    @Test
    void findsAPlantedOmission() throws Exception {
        open();
        insert(500);
        settle();
        byte[] stale = Files.readAllBytes(file());
        byte[] flushed = store.db().get(FLUSHED);
        insert(1);
        store.flush();
        putFlushedRow(flushed);
        store.close();
        Files.write(file(), stale);
        boots++;
        open();
        AssertionError found = assertThrows(AssertionError.class, this::assertNoKeyIsHidden);
        assertTrue(found.getMessage().contains("hides key 500"), found.getMessage());
    }

    @Test
    void growsWithFewScansAndShrinksAfterDeletions() {
        open();
        long smallest = stat("bytes");
        for (int i = 0; i < 15; i++) {
            insert(2000);
            settle();
            assertEffective();
        }
        assertTrue(
                stat("scans") <= 2 && stat("bytes") >= 8 * smallest,
                store.stats().toString());
        deleteAllBut(100);
        store.compactions().compactUrgently();
        settle();
        assertEquals(smallest, stat("bytes"));
        assertEquals(100, stat("keys"));
        assertNoKeyIsHidden();
    }

    @Test
    void readersFindEveryKeyDuringFlushesScansAndSaves() throws Exception {
        open();
        AtomicInteger written = new AtomicInteger();
        AtomicBoolean isDone = new AtomicBoolean();
        Random random = new Random(1);
        List<FutureTask<?>> tasks = new ArrayList<>();
        Runnable read = () -> {
            int number = written.get() - 1 - random.nextInt(5000);
            assertFalse(number >= 0 && isHidden(number));
        };
        for (Runnable work : List.of(read, store::maintainKeyFilter)) {
            FutureTask<?> task = new FutureTask<>(
                    () -> {
                        while (!isDone.get()) {
                            work.run();
                        }
                    },
                    null);
            tasks.add(task);
            new Thread(task).start();
        }
        try {
            while (nextKey < Tier.choose(30_000, 300_000)) {
                insert(1000);
                written.set(nextKey);
                store.flush();
            }
        } finally {
            isDone.set(true);
        }
        for (FutureTask<?> task : tasks) {
            task.get();
        }
        settle();
        reopen(KeyFilterState.READY);
        assertNoKeyIsHidden();
    }

    @Test
    void isNotUsedAfterAFailedScan() throws IOException {
        open();
        insert(500);
        store.flush();
        reopenWith(new byte[0]);
        DiskReads.injectFaults(mode -> {
            throw new StorageException("the disk has failed");
        });
        store.maintainKeyFilter();
        DiskReads.injectFaults(null);
        assertEquals(KeyFilterState.OFF, store.keyFilterState());
        assertEquals(0, stat("bytes"));
        assertNoKeyIsHidden();
    }

    @Test
    void yieldsItsMemoryAndReturnsWithoutAScan() throws InterruptedException {
        MemoryPool pool = new MemoryPool(POOL_BYTES);
        options = withPool(pool, 4 << 20);
        open();
        insert(10_000);
        settle();
        MemoryPool.Lease everything = pool.lease(POOL_BYTES);
        settle();
        assertEquals(KeyFilterState.OFF, store.keyFilterState());
        assertEquals(0, stat("bytes"));
        insert(1000);
        settle();
        everything.close();
        for (int polls = 0; store.keyFilterState() != KeyFilterState.READY; polls++) {
            assertTrue(polls < 2000, "the filter does not return");
            Thread.sleep(50);
            store.maintainKeyFilter();
        }
        assertEquals(0, stat("scans"));
        assertNoKeyIsHidden();
    }

    @Test
    void isOffWhileTheKeysDoNotFit() {
        options = withPool(new MemoryPool(1 << 20), 128 << 10); // the block cache leaves only the smallest filter
        open();
        insert(12_000);
        settle();
        assertEquals(KeyFilterState.OFF, store.keyFilterState());
        assertEquals(0, stat("scans"));
        deleteAllBut(1000);
        store.compactions().compactUrgently();
        settle();
        assertEffective();
        assertNoKeyIsHidden();
    }

    private static RocksOptions withPool(MemoryPool pool, long memtableBytes) {
        return new RocksOptions(
                1 << 20,
                1 << 20,
                16 << 20,
                pool,
                memtableBytes,
                2,
                0,
                4096,
                RocksOptions.Compression.LZ4,
                DirectReads.NO,
                256,
                "",
                "");
    }

    private void open() {
        store = RocksRowStore.open(file().getParent(), options, "boot-" + boots);
    }

    private Path file() {
        return root.resolve("store-" + generation).resolve(KeyFilterFile.NAME);
    }

    private void reopen(KeyFilterState expected) {
        store.close();
        open();
        assertEquals(expected, store.keyFilterState());
    }

    private void reopenWith(byte[] invalidFile) throws IOException {
        store.close();
        Files.write(file(), invalidFile);
        open();
        assertEquals(KeyFilterState.BUILDING, store.keyFilterState());
    }

    /** Continues with the next directory, into which an operator has wrongly copied the saved filter. */
    private void replaceStore() throws IOException {
        store.close();
        Path former = file();
        generation++;
        Files.copy(former, file());
        open();
    }

    private void putFlushedRow(byte[] row) throws RocksDBException {
        try (WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
                FlushOptions waiting = new FlushOptions()) {
            store.db().put(unlogged, FLUSHED, row);
            store.db().flush(waiting);
        }
    }

    private void settle() {
        store.flush();
        store.maintainKeyFilter();
    }

    private long stat(String name) {
        return store.stats().get("key_filter_" + name);
    }

    private static byte[] key(int number) {
        return (number + "-".repeat(Math.floorMod(number, 20))).getBytes(StandardCharsets.US_ASCII);
    }

    /** Some rows are long enough to be split. */
    private void put(RowBatch batch, int number) {
        batch.putMeta(
                RowHash.of(namespace, key(number)), namespace, key(number), new byte[number % 200 == 0 ? 2000 : 4]);
    }

    private void insert(int count) {
        RowBatch batch = store.newBatch();
        for (int i = 0; i < count; i++) {
            put(batch, nextKey);
            model.set(nextKey++);
        }
        store.write(batch);
    }

    private void deleteAllBut(int kept) {
        RowBatch batch = store.newBatch();
        for (int number : model.stream().skip(kept).toArray()) {
            batch.deleteMeta(RowHash.of(namespace, key(number)), namespace, key(number));
            model.clear(number);
        }
        store.write(batch);
    }

    private boolean isHidden(int number) {
        return store.provesAbsent(namespace, key(number));
    }

    private void assertNoKeyIsHidden() {
        model.stream().forEach(number -> assertFalse(isHidden(number), () -> "the filter hides key " + number));
        model.stream()
                .filter(number -> number % 50 == 0)
                .forEach(number ->
                        assertNotNull(store.get(Family.META, MetaKey.of(namespace, key(number)), ReadMode.DISK)));
    }

    private void assertEffective() {
        assertEquals(KeyFilterState.READY, store.keyFilterState());
        AtomicInteger lookups = new AtomicInteger();
        Thread reader = Thread.currentThread();
        DiskReads.injectFaults(mode -> lookups.addAndGet(Thread.currentThread().equals(reader) ? 1 : 0));
        for (int i = 1; i <= 1000; i++) {
            store.get(Family.META, MetaKey.of(namespace, key(-nextKey - i)), ReadMode.DISK);
        }
        DiskReads.injectFaults(null);
        assertTrue(lookups.get() < 50, lookups + " of 1000 absent keys were looked up");
    }
}
