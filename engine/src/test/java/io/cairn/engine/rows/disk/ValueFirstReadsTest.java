package io.cairn.engine.rows.disk;

import static io.cairn.engine.entry.ByteText.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.WantedKey;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.LiveFileMetaData;

/** A long value is read with one lookup, but never with an outdated expiry time. */
class ValueFirstReadsTest {
    /** The values exceed the smallest step of the scan, and reading them all pays for a complete one. */
    private static final int KEYS = 3000;

    private static final int LONG_BYTES = 3000;

    @TempDir
    Path directory;

    private final byte[][] model = new byte[KEYS][];
    private RocksRowStore store;
    private long expiryMillis = 1;

    @BeforeEach
    void fill() {
        store = RocksRowStore.open(directory, RocksOptions.small());
        IntStream.range(0, KEYS).forEach(key -> set(key, LONG_BYTES));
        reopen(0);
    }

    @AfterEach
    void close() {
        DiskReads.injectFaults(null);
        store.close();
    }

    private void reopen(long rowCacheBytes) {
        store.flush();
        store.close();
        store = RocksRowStore.open(directory, RocksOptions.small().withRowCacheBytes(rowCacheBytes));
    }

    private static byte[] name(int key) {
        return bytes((key % 2 == 0 ? "even:" : "odd:") + key);
    }

    private static int hash(int key) {
        return RowHash.of(0, name(key));
    }

    private RowBatch put(int key, byte[] row) {
        RowBatch batch = store.newBatch();
        batch.putMeta(hash(key), 0, name(key), row);
        return batch;
    }

    private void set(int key, int length) {
        byte[] value = new byte[length];
        value[0] = (byte) expiryMillis;
        byte[] row = MetaRow.of(ValueType.STRING, Encoding.RAW, false, expiryMillis++, value);
        RowBatch batch = put(key, row);
        if (SplitRow.hasValueRow(model[key]) && !SplitRow.hasValueRow(row)) {
            batch.deleteValue(hash(key), 0, name(key));
        }
        store.write(batch);
        model[key] = row;
    }

    /** Like EXPIRE and PERSIST, it writes only the head if the value is on disk. */
    private RowBatch expire(int key) {
        long millis = expiryMillis++ % 3 == 0 ? MetaRow.NO_EXPIRY : expiryMillis;
        model[key] = MetaRow.withExpiry(model[key], millis);
        return put(key, MetaRow.withExpiry(store.head(hash(key), 0, name(key), ReadMode.DISK), millis));
    }

    private void check(int key) {
        assertArrayEquals(model[key], store.meta(hash(key), 0, name(key), ReadMode.DISK), "key " + key);
    }

    private void readAllAndScan() {
        IntStream.range(0, KEYS).forEach(this::check);
        store.reviewCaches(0); // notices that the store exceeds the row cache
        while (store.scanValues()) {
            // The first steps only prepare the scan.
        }
    }

    private int lookups(int key) {
        AtomicInteger count = new AtomicInteger();
        Thread reader = Thread.currentThread();
        DiskReads.injectFaults(mode -> count.addAndGet(Thread.currentThread().equals(reader) ? 1 : 0));
        check(key);
        return count.get();
    }

    @Test
    void onlyAKeyWithANewerHeadNeedsTwoLookups() {
        store.write(expire(1));
        assertFalse(store.scanValues(), "nothing has been read");
        assertEquals(2, lookups(0));
        readAllAndScan();

        store.write(expire(2));
        check(2);
        store.flush();
        try (Spill spill = store.newSpill(0)) {
            RowBatch batch = expire(3);
            batch.put(Family.SYSTEM, bytes("offset"), bytes("1"));
            store.commit(spill, batch, () -> store.write(batch));
        }
        set(4, LONG_BYTES);
        store.flush();
        assertEquals(
                List.of(1, 2, 2, 2, 1),
                IntStream.range(0, 5).mapToObj(this::lookups).toList());

        reopen(0);
        assertEquals(
                List.of(2, 2, 2, 2, 2),
                IntStream.range(0, 5).mapToObj(this::lookups).toList());
        readAllAndScan();
        assertEquals(
                List.of(1, 2, 2, 2, 1),
                IntStream.range(0, 5).mapToObj(this::lookups).toList());
    }

    @Test
    void aValueRowThatAWrongHintHasLeftIsNeverReturned() {
        readAllAndScan();
        store.cold().assumesHead();
        model[0] = null; // the hint denies the value row
        set(0, 10);
        readAllAndScan();
        store.flush();

        check(0);
        assertEquals(1, lookups(2));
    }

    @Test
    void shortValuesWithAnotherPrefixKeepTheirSingleLookup() {
        readAllAndScan();
        IntStream.range(0, KEYS / 2).forEach(half -> set(2 * half, 10));
        store.flush();
        readAllAndScan();

        assertEquals(1, lookups(0));
        assertEquals(1, lookups(1));
    }

    @Test
    void corruptValuesDoNotFailTheReadOfAKeyThatHasNone() throws IOException {
        store.compactions().compactUrgently();
        readAllAndScan();
        for (LiveFileMetaData file : store.db().getLiveFilesMetaData()) {
            if (Arrays.equals(file.columnFamilyName(), bytes(Family.VALUES.columnFamily()))) {
                Files.write(
                        Path.of(file.path() + file.fileName()),
                        new byte[(int) file.size() / 2],
                        StandardOpenOption.WRITE);
            }
        }
        for (int key = 0; key < KEYS; key += 2) {
            byte[] absent = bytes("even:" + key + "a");
            assertNull(store.meta(RowHash.of(0, absent), 0, absent, ReadMode.DISK));
        }
        assertFalse(store.corruption().files().isEmpty());
    }

    @Seeded(runs = 2, longRuns = 50)
    void readsSeeTheLastWriteBesideScansFlushesAndLoads(long seed) {
        Random random = new Random(seed);
        reopen(1 << 20);
        readAllAndScan();
        AtomicBoolean ends = new AtomicBoolean();
        AtomicInteger written = new AtomicInteger();
        CompletableFuture<?> background = CompletableFuture.runAsync(() -> {
            while (!ends.get()) {
                int first = written.get();
                store.cold()
                        .load(IntStream.range(first, first + 8)
                                .mapToObj(key -> new WantedKey(0, name(key % KEYS), true))
                                .toList());
                store.scanValues();
            }
        });
        try {
            for (int step = 1; step < 3 * KEYS; step++) {
                int key = random.nextInt(KEYS);
                written.set(key);
                switch (random.nextInt(6)) {
                    case 0 -> store.write(expire(key));
                    case 1 -> set(key, random.nextInt(10) == 0 ? 10 : LONG_BYTES);
                    default -> check(key);
                }
                if (step % KEYS == 0) {
                    store.cold().assumesHead(); // the scan begins again
                }
            }
        } finally {
            ends.set(true);
            background.join();
        }
        store.flush();
        readAllAndScan();
        assertTrue(store.stats().get("value_first_reads") > 0);
    }
}
