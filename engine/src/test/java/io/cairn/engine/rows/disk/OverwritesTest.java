package io.cairn.engine.rows.disk;

import static io.cairn.engine.entry.ByteText.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.budget.MemoryPool;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.HeadAttributes;
import io.cairn.engine.rows.Phase;
import io.cairn.engine.rows.Priorities;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.WantedKey;
import io.cairn.engine.rows.rocks.DirectReads;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the head table of a store with a model, and follows its memory. */
class OverwritesTest {
    private static final int KEYS = 3000;

    /** Exceeds the buffers of a spill. Otherwise the table would yield to each spill, and its next scan would be delayed. */
    private static final long POOL_BYTES = 128 << 20;

    @TempDir
    Path directory;

    private final MemoryPool pool = new MemoryPool(POOL_BYTES);
    private final byte[][] model = new byte[KEYS][];
    private RocksRowStore store;

    @AfterEach
    void close() {
        store.close();
        assertEquals(POOL_BYTES, pool.freeBytes());
    }

    private void open(long rowCacheBytes) {
        store = RocksRowStore.open(
                directory,
                new RocksOptions(
                        1 << 20,
                        1 << 20,
                        rowCacheBytes,
                        pool,
                        1 << 20,
                        2,
                        0,
                        4096,
                        RocksOptions.Compression.LZ4,
                        DirectReads.NO,
                        256,
                        "",
                        ""));
        maintain();
    }

    /** Leaves a store whose keys all have values of one length, and are all cold. */
    private void fill(int length, long rowCacheBytes) {
        open(0);
        IntStream.range(0, KEYS).forEach(key -> set(key, string(MetaRow.NO_EXPIRY, length)));
        reopen(rowCacheBytes);
    }

    private void reopen(long rowCacheBytes) {
        store.flush();
        store.close();
        open(rowCacheBytes);
    }

    private static byte[] name(int key) {
        return bytes("key:" + key);
    }

    private static int hash(int key) {
        return RowHash.of(0, name(key));
    }

    private static byte[] string(long expiry, int length) {
        return MetaRow.of(ValueType.STRING, Encoding.RAW, false, expiry, new byte[length]);
    }

    private RowBatch change(int key, byte @Nullable [] row) {
        RowBatch batch = store.newBatch();
        if (row == null) {
            batch.deleteMeta(hash(key), 0, name(key));
        } else {
            batch.putMeta(hash(key), 0, name(key), row);
        }
        if (SplitRow.hasValueRow(model[key]) && !SplitRow.hasValueRow(row)) {
            batch.deleteValue(hash(key), 0, name(key));
        }
        model[key] = row;
        return batch;
    }

    private void set(int key, byte @Nullable [] row) {
        store.write(change(key, row));
    }

    private void maintain() {
        while (store.cold().overwrites().maintain(KEYS, KEYS / 2)) {
            // A flush ends a step of the scan.
        }
    }

    /** Reads heads as overwrites do that lack the table. */
    private void missHeads(int from, int to) {
        for (int key = from; key < to; key++) {
            store.head(hash(key), 0, name(key), ReadMode.DISK);
            store.cold().overwrites().usedHead(hash(key));
        }
    }

    /** Returns whether the table has the key, and requires that its attributes are current. */
    private boolean isKnown(int key) {
        long attributes = store.cold().overwrites().find(hash(key), 0, name(key));
        byte[] row = model[key];
        if (attributes != HeadAttributes.NONE) {
            assertEquals(
                    row == null
                            ? HeadAttributes.NONE
                            : HeadAttributes.of(SplitRow.isLong(row) ? SplitRow.head(row) : row),
                    attributes,
                    "key " + key);
        }
        return attributes != HeadAttributes.NONE;
    }

    private long known() {
        return IntStream.range(0, KEYS).filter(this::isKnown).count();
    }

    private long stat(String name) {
        return store.stats().get("head_table_" + name);
    }

    @Test
    void isBuiltOnceOverwritesHavePaidForItAndYieldsItsMemory() {
        fill(10, 1 << 20);
        missHeads(0, 5);
        maintain();
        assertEquals(0, stat("bytes"));

        missHeads(5, 20);
        maintain();
        assertEquals(20, stat("misses"));
        assertEquals(KEYS - 20, known(), "a cached key needs no table");
        assertEquals(stat("needed_bytes"), stat("bytes"));
        assertFalse(store.cold().isCold(new WantedKey(0, name(100), false, true)));
        assertTrue(store.cold().isCold(new WantedKey(0, name(100), false)));

        pool.lease(POOL_BYTES).close();
        assertEquals(0, stat("bytes"));
        assertEquals(0, known());
        set(100, null);
        store.flush();
        missHeads(20, 40);
        maintain();
        assertEquals(KEYS - 41, known());

        store.cold().overwrites().maintain(0, 0);
        assertEquals(0, stat("bytes"));
    }

    @Test
    void leavesTheMemoryToARowCacheThatSavesMoreReads() {
        fill(10, POOL_BYTES);
        MemoryPool.Lease others =
                pool.lease(POOL_BYTES - POOL_BYTES / 8 - (2560 << 10)); // too little for the claims of both
        for (int i = 0; i < 100; i++) {
            store.meta(hash(0), 0, name(0), ReadMode.DISK);
        }
        missHeads(1, 20);
        maintain();
        assertEquals(0, stat("bytes"));
        missHeads(20, KEYS);
        maintain();
        assertTrue(stat("bytes") > 0);
        others.close();
    }

    @Test
    void itsScanWaitsWhileUpkeepIsDeferred() {
        fill(10, 0);
        store.obey(() -> new Priorities(Phase.CATCHING_UP, false, true, false));
        IntStream.range(0, 20).forEach(any -> store.cold().overwrites().replayedUnread());
        maintain();
        assertEquals(0, stat("scans"));
        store.obey(() -> Priorities.NORMAL);
        maintain();
        assertEquals(KEYS, known());
    }

    @Test
    void aReplicaBuildsItForTheWritesThatItsHintsHaveSpared() {
        fill(10, 0);
        IntStream.range(0, 20).forEach(any -> store.cold().overwrites().replayedUnread());
        maintain();
        assertEquals(KEYS, known());
    }

    @Seeded(runs = 1, longRuns = 30)
    void attributesAreCurrentBesideFlushesSpillsAndScans(long seed) throws Exception {
        Random random = new Random(seed);
        fill(10, 0);
        AtomicBoolean isDone = new AtomicBoolean();
        FutureTask<?> scans = new FutureTask<>(
                () -> {
                    while (!isDone.get()) {
                        store.cold().overwrites().maintain(0, 0);
                        IntStream.range(0, 20)
                                .forEach(any -> store.cold().overwrites().replayedUnread());
                        maintain();
                        for (int flushes = 0; flushes < 3 && !isDone.get(); flushes++) {
                            store.flush();
                            LockSupport.parkNanos(10_000_000);
                        }
                    }
                },
                null);
        new Thread(scans).start();
        try {
            for (int round = 0; round < 40; round++) {
                for (int i = 0; i < 100; i++) {
                    set(random.nextInt(KEYS), randomRow(random));
                }
                if (round % 10 == 0) {
                    try (Spill spill = store.newSpill(0)) {
                        RowBatch batch = change(random.nextInt(KEYS), randomRow(random));
                        batch.put(Family.SYSTEM, bytes("offset"), bytes("1"));
                        store.commit(spill, batch, () -> store.write(batch));
                    }
                }
                known();
                store.flush();
                known();
            }
        } finally {
            isDone.set(true);
            scans.get();
        }
        long known = known();
        assertTrue(known > KEYS / 2, "the last scan has left only " + known + " keys in the table");
    }

    private static byte @Nullable [] randomRow(Random random) {
        long expiry = random.nextBoolean() ? MetaRow.NO_EXPIRY : random.nextInt(1000);
        return switch (random.nextInt(6)) {
            case 0 -> null;
            case 1 -> MetaRow.of(ValueType.HASH, Encoding.LISTPACK, false, expiry, new byte[10]);
            case 2 -> string(expiry, 500);
            default -> string(expiry, 10);
        };
    }

    @Test
    void aValueRowThatAFalseMatchHasLeftIsNeverReturned() {
        fill(3000, 0);
        readAllAndScan();
        assertTrue(readsValuesFirst());

        store.cold().overwrites().assumed(name(0), HeadAttributes.PLAIN);
        model[0] = null; // the attributes deny the value row
        set(0, string(MetaRow.NO_EXPIRY, 10));
        store.flush();
        assertFalse(readsValuesFirst());

        for (int rounds = 0; !readsValuesFirst(); rounds++) {
            assertTrue(rounds < 20, "the reads have long paid for another scan");
            readAllAndScan();
        }
        reopen(0);
        readAllAndScan();
        assertTrue(readsValuesFirst());
    }

    private void readAllAndScan() {
        IntStream.range(0, KEYS).forEach(this::check);
        store.reviewCaches(0);
        while (store.scanValues()) {
            // The first step only prepares the scan.
        }
    }

    private void check(int key) {
        assertArrayEquals(model[key], store.meta(hash(key), 0, name(key), ReadMode.DISK), "key " + key);
    }

    private boolean readsValuesFirst() {
        long before = store.stats().get("value_first_reads");
        check(0);
        check(1);
        return store.stats().get("value_first_reads") > before;
    }
}
