package io.cairn.engine.rows.disk;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowStoreContract;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.rocksdb.Env;
import org.rocksdb.Priority;

class RocksRowStoreTest extends RowStoreContract {
    @Override
    protected RowStore open(Path where) {
        return RocksRowStore.open(where, RocksOptions.small());
    }

    @Override
    protected RowStore reopened(RowStore open) {
        open.flush();
        open.close();
        return open(directory.resolve("rows"));
    }

    /** A writer changes what is being read for the caches. */
    @Seeded
    void refillsItsCachesWithTheNewestRows(long seed) {
        int count = 5_000;
        String[] rows = new String[count];
        for (int i = 0; i < count; i++) {
            rows[i] = "old";
            put(1, "k" + i, rows[i]);
            int member = i;
            write(batch -> batch.put(Family.ROWS, row(7, member), bytes("old")));
        }
        store = reopened(store);
        ((DiskStore) store).refillCaches(any -> 7);
        Random random = new Random(seed);
        List<Thread> refills = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("cache-refill"))
                .toList();
        for (int step = 1; refills.stream().anyMatch(Thread::isAlive); step++) {
            if (step % 500 == 0) {
                store.flush();
            }
            int asked = random.nextInt(count);
            assertEquals(rows[asked], text(store.get(Family.ROWS, row(7, asked), ReadMode.DISK_ONCE)));
            int at = random.nextInt(count);
            String next = random.nextInt(3) == 0 ? null : "new " + random.nextInt(100);
            write(batch -> {
                if (next == null) {
                    batch.deleteMeta(hash(1, "k" + at), 1, bytes("k" + at));
                    batch.delete(Family.ROWS, row(7, at));
                } else {
                    batch.putMeta(hash(1, "k" + at), 1, bytes("k" + at), bytes(next));
                    batch.put(Family.ROWS, row(7, at), bytes(next));
                }
            });
            rows[at] = next;
        }
        for (int i = 0; i < count; i++) {
            assertEquals(rows[i], meta(1, "k" + i));
            assertEquals(rows[i], text(store.get(Family.ROWS, row(7, i), ReadMode.DISK)));
        }
        assertNull(meta(1, "unknown"));
    }

    @Test
    void answersNegativeLookupsFromRefilledCaches() {
        put(1, "k", "of version 7");
        write(batch -> {
            for (int i = 0; i < 2_000; i += 2) {
                batch.put(Family.ROWS, row(7, i), bytes("element"));
                batch.put(Family.ROWS, row(8, i), bytes("of a list"));
            }
        });
        store = reopened(store);
        ((DiskStore) store).refillCaches(any -> 7);
        long misses;
        do {
            misses = store.stats().get("element_cache_misses");
            assertNull(store.get(Family.ROWS, row(7, 1), ReadMode.DISK_ONCE));
        } while (store.stats().get("element_cache_misses") > misses);
        for (int i = 0; i < 2_000; i++) {
            assertEquals(i % 2 == 0 ? "element" : null, text(store.get(Family.ROWS, row(7, i), ReadMode.MEMORY)));
        }
        assertEquals(misses, store.stats().get("element_cache_misses"));
        assertEquals(1_000, store.stats().get("element_cache_rows"));
        assertNull(store.meta(hash(1, "unknown"), 1, bytes("unknown"), ReadMode.MEMORY));
    }

    /** Caches take none of these, and the heap may have no place for many of them. */
    @Test
    void refillsItsCachesDespiteLongRows() {
        String row = "long ".repeat(100_000);
        put(1, "k", row);
        put(1, "of version 7", "short");
        write(batch -> batch.put(Family.ROWS, row(7, 1), bytes(row)));
        write(batch -> batch.put(Family.ROWS, row(7, 2), bytes("short")));
        store = reopened(store);
        ((DiskStore) store).refillCaches(any -> 7);
        while (store.stats().get("element_cache_rows") == 0) {
            Thread.onSpinWait();
        }
        assertEquals(row, meta(1, "k"));
        assertEquals(row, text(store.get(Family.ROWS, row(7, 1), ReadMode.DISK)));
        assertEquals("short", text(store.get(Family.ROWS, row(7, 2), ReadMode.DISK)));
    }

    @Test
    void tracksWhichRowsAreDurable() {
        write(batch -> batch.put(Family.SYSTEM, bytes("applied"), bytes("1")));
        assertNull(store.persisted(Family.SYSTEM, bytes("applied")));
        store.flush();
        assertEquals("1", text(store.persisted(Family.SYSTEM, bytes("applied"))));
        write(batch -> batch.put(Family.SYSTEM, bytes("applied"), bytes("2")));
        assertEquals("1", text(store.persisted(Family.SYSTEM, bytes("applied"))));
        assertEquals("2", text(store.get(Family.SYSTEM, bytes("applied"), ReadMode.DISK)));
        store.close();
        store = open(directory.resolve("rows"));
        assertEquals("1", text(store.get(Family.SYSTEM, bytes("applied"), ReadMode.DISK)));
    }

    /** What waits for merges when the server ends would wait for as long as they last; the rows still have to be flushed then. */
    @Test
    void stillFlushesAfterCompactionsAreCancelled() {
        write(batch -> batch.put(Family.ROWS, row(7, 1), bytes("deleted")));
        store.flush();
        write(batch -> batch.delete(Family.ROWS, row(7, 1)));
        write(batch -> batch.put(Family.ROWS, row(7, 2), bytes("left")));
        store.flush();
        long merged = store.stats().get("compaction_written_bytes");
        ((DiskStore) store).cancelCompactions();
        ((DiskStore) store).compactions().compactUrgently();
        ((DiskStore) store).compactions().purge(Family.ROWS, row(6), row(7), 1L << 30);
        assertEquals(merged, store.stats().get("compaction_written_bytes"));
        write(batch -> batch.put(Family.ROWS, row(7, 3), bytes("last")));
        store = reopened(store);
        assertNull(store.get(Family.ROWS, row(7, 1), ReadMode.DISK));
        assertEquals("left", text(store.get(Family.ROWS, row(7, 2), ReadMode.DISK)));
        assertEquals("last", text(store.get(Family.ROWS, row(7, 3), ReadMode.DISK)));
    }

    /** The files that go may be those with the first deletion, and a crash may come before the others are merged. */
    @Test
    void deletesAReclaimedRangeDurablyBeforeAnyCompaction() {
        write(batch -> batch.put(Family.ROWS, row(7, 1), bytes("reclaimed")));
        write(batch -> batch.put(Family.ROWS, row(8, 1), bytes("in the same file")));
        ((DiskStore) store).cancelCompactions();
        ((DiskStore) store).compactions().purge(Family.ROWS, row(7), row(8), 1L << 30);
        store.close();
        store = open(directory.resolve("rows"));
        assertNull(store.get(Family.ROWS, row(7, 1), ReadMode.DISK));
        assertEquals("in the same file", text(store.get(Family.ROWS, row(8, 1), ReadMode.DISK)));
    }

    @Test
    void dropsCachedRangesOfADeletedVersion() {
        write(batch -> {
            for (int i = 0; i < 100; i++) {
                batch.put(Family.ROWS, row(7, i), new byte[0]);
                batch.put(Family.SCORES, row(7, i), new byte[0]);
            }
        });
        List<byte[]> keys = new ArrayList<>();
        for (Family family : List.of(Family.ROWS, Family.SCORES)) {
            try (RowCursor cursor = store.cursor(family, row(7), row(8), ReadMode.DISK)) {
                for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                    keys.add(cursor.key());
                }
            }
        }
        assertEquals(200, keys.size());
        assertTrue(store.stats().get("range_cache_bytes") > 0);
        write(batch -> {
            keys.forEach(key -> batch.delete(Family.ROWS, key));
            keys.forEach(key -> batch.delete(Family.SCORES, key));
            batch.ends(7);
        });
        assertEquals(0, store.stats().get("range_cache_bytes"));
    }

    @Test
    void memoryOnlyReadsWouldBlockUntilRowsAreCached() {
        byte[] key = row(7, 1);
        byte[] member = row(7, 2);
        write(batch -> {
            batch.put(Family.ROWS, key, bytes("value"));
            batch.put(Family.ROWS, member, new byte[0]);
            batch.putMeta(hash(1, "k"), 1, bytes("k"), bytes("row"));
            batch.put(Family.SCORES, row(7, 1), new byte[0]);
        });
        assertEquals("value", text(store.get(Family.ROWS, key, ReadMode.MEMORY)));
        assertArrayEquals(new byte[0], store.get(Family.ROWS, member, ReadMode.MEMORY));
        assertNull(store.get(Family.ROWS, row(8, 1), ReadMode.MEMORY));
        store = reopened(store);

        assertThrows(WouldBlockException.class, () -> store.get(Family.ROWS, key, ReadMode.MEMORY));
        assertThrows(WouldBlockException.class, () -> store.get(Family.ROWS, member, ReadMode.MEMORY));
        assertThrows(WouldBlockException.class, () -> store.meta(hash(1, "k"), 1, bytes("k"), ReadMode.MEMORY));
        try (RowCursor cursor = store.cursor(Family.SCORES, row(7), row(8), ReadMode.MEMORY)) {
            assertThrows(WouldBlockException.class, cursor::seekToFirst);
            assertFalse(cursor.valid());
            assertThrows(WouldBlockException.class, () -> cursor.seekForPrev(row(7, 5)));
        }

        assertEquals("value", text(store.get(Family.ROWS, key, ReadMode.DISK)));
        assertEquals("row", meta(1, "k"));
        assertEquals(1, count(store, Family.SCORES));
        assertEquals("value", text(store.get(Family.ROWS, key, ReadMode.MEMORY)));
        assertArrayEquals(new byte[0], store.get(Family.ROWS, member, ReadMode.MEMORY));
        assertEquals("row", text(store.meta(hash(1, "k"), 1, bytes("k"), ReadMode.MEMORY)));
        try (RowCursor cursor = store.cursor(Family.SCORES, row(7), row(8), ReadMode.MEMORY)) {
            cursor.seekToFirst();
            assertArrayEquals(row(7, 1), cursor.key());
            cursor.next();
            assertFalse(cursor.valid());
        }
    }

    @Test
    void doesNotCacheRowsThatAreReadOnce() {
        byte[] key = row(7, 1);
        write(batch -> batch.put(Family.ROWS, key, bytes("value")));
        store = reopened(store);
        assertEquals("value", text(store.get(Family.ROWS, key, ReadMode.DISK_ONCE)));
        assertEquals(0, store.stats().get("element_cache_rows"));
        assertEquals("value", text(store.get(Family.ROWS, key, ReadMode.MEMORY_ONCE)));
        assertEquals("value", text(store.get(Family.ROWS, key, ReadMode.MEMORY)));
        assertEquals(1, store.stats().get("element_cache_rows"));
        write(batch -> batch.delete(Family.ROWS, key));
        assertNull(store.get(Family.ROWS, key, ReadMode.MEMORY_ONCE));
        assertNull(store.get(Family.ROWS, row(7, 2), ReadMode.DISK_ONCE));
        assertEquals(1, store.stats().get("element_cache_rows"));
    }

    @Test
    void readsLongKeysAndValuesFromMemory() {
        byte[] longKey = new byte[5000];
        byte[] longValue = new byte[100_000];
        new Random(3).nextBytes(longValue);
        write(batch -> {
            batch.put(Family.ROWS, longKey, longValue);
            batch.put(Family.ROWS, bytes("short"), longValue);
        });
        assertArrayEquals(longValue, store.get(Family.ROWS, longKey, ReadMode.MEMORY));
        assertArrayEquals(longValue, store.get(Family.ROWS, bytes("short"), ReadMode.MEMORY));
    }

    @Test
    void showsAppliedRowsAsOfACursorsCreation() {
        write(batch -> batch.put(Family.ROWS, bytes("a"), bytes("1")));
        store.flush();
        try (RowCursor cursor = store.cursor(Family.ROWS, new byte[0], null, ReadMode.DISK)) {
            write(batch -> {
                batch.put(Family.ROWS, bytes("a"), bytes("2"));
                batch.put(Family.ROWS, bytes("b"), bytes("2"));
            });
            cursor.seekToFirst();
            assertEquals("1", text(cursor.value()));
            cursor.next();
            assertFalse(cursor.valid());
        }
    }

    @Test
    void waitsForReadersThenThrows() throws Exception {
        for (int i = 0; i < 2000; i++) {
            put(1, "k" + i, "v" + i);
        }
        CountDownLatch warm = new CountDownLatch(3);
        List<Throwable> ends = new ArrayList<>();
        List<Thread> readers = new ArrayList<>();
        for (int t = 0; t < 3; t++) {
            int which = t;
            Thread reader = new Thread(() -> {
                Throwable end = readUntilItThrows(which, warm);
                synchronized (ends) {
                    ends.add(end);
                }
            });
            readers.add(reader);
            reader.start();
        }
        store.flush();
        RowCursor left = store.cursor(Family.META, new byte[0], null, ReadMode.DISK);
        left.seekToFirst();
        warm.await();
        store.close();
        for (Thread reader : readers) {
            reader.join();
        }
        assertEquals(3, ends.size());
        ends.forEach(end -> assertEquals(StorageException.class, end.getClass(), end.toString()));
        assertThrows(StorageException.class, left::next);
        left.close();
    }

    private Throwable readUntilItThrows(int which, CountDownLatch warm) {
        Random random = new Random(which);
        try {
            for (int i = 0; ; i++) {
                String key = "k" + random.nextInt(2000);
                switch (which) {
                    case 0 -> assertTrue(meta(1, key) != null);
                    case 1 -> assertTrue(store.get(Family.META, fullKey(1, key), ReadMode.MEMORY) != null);
                    default -> {
                        try (RowCursor cursor = store.cursor(Family.META, fullKey(1, key), null, ReadMode.DISK)) {
                            cursor.seekToFirst();
                            cursor.next();
                        }
                    }
                }
                if (i == 50) {
                    warm.countDown();
                }
            }
        } catch (Throwable e) {
            return e;
        }
    }

    // ---- merges that are behind

    /** As on a machine whose processors others keep busy: merges are due, and never get to run. */
    @Test
    void createsCheckpointsWhileNoCompactionRuns() {
        String early = "level0_file_num_compaction_trigger=2;level0_slowdown_writes_trigger=4";
        int threads = RocksOptions.small().backgroundJobs();
        Env processes = Env.getDefault();
        try (RocksRowStore opened =
                RocksRowStore.open(directory.resolve("behind"), withWords(RocksOptions.small(), early, ""))) {
            processes.setBackgroundThreads(0, Priority.LOW);
            for (int i = 0; i < 6; i++) {
                put(opened, i, 10);
                opened.flush();
            }
            assertTrue(opened.stats().get("delayed_write_bytes_per_second") > 0);
            put(opened, 6, 10);
            try (RowView frozen = opened.checkpoint(directory.resolve("frozen"))) {
                put(opened, 7, 10);
                assertEquals(7, count(frozen, Family.ROWS));
            }
        } finally {
            processes.setBackgroundThreads(threads, Priority.LOW);
        }
    }

    private static void put(RowStore into, int number, int bytes) {
        RowBatch batch = into.newBatch();
        batch.put(Family.ROWS, row(7, number), new byte[bytes]);
        into.write(batch);
    }

    // ---- options

    @Test
    void acceptsRocksDbOptionStrings() {
        RocksOptions small = RocksOptions.small();
        RocksOptions tuned = withWords(small, "level0_file_num_compaction_trigger=8; ttl=60", "max_subcompactions=2");
        try (RocksRowStore opened = RocksRowStore.open(directory.resolve("tuned"), tuned)) {
            assertTrue(Files.isDirectory(directory.resolve("tuned")));
            assertNull(opened.get(Family.META, fullKey(1, "k"), ReadMode.DISK));
        }
        RocksOptions wrong = withWords(small, "no_such_option=1", "");
        assertThrows(IllegalArgumentException.class, () -> RocksRowStore.open(directory.resolve("wrong"), wrong));
        RocksOptions torn = withWords(small, "", "max_subcompactions");
        assertThrows(IllegalArgumentException.class, () -> RocksRowStore.open(directory.resolve("wrong"), torn));
    }

    /** RocksDB writes a file with each change of its options, which would fail there. */
    @Test
    void changesNoOptionsOnAFullDisk() throws IOException {
        Path rows = directory.resolve("full");
        try (RocksRowStore opened = RocksRowStore.open(rows, RocksOptions.small())) {
            Set<String> before = optionFiles(rows);
            opened.compactions().adjustOptions(0, 0);
            assertEquals(before, optionFiles(rows));
            opened.compactions().adjustOptions(64 << 20, 0);
            assertNotEquals(before, optionFiles(rows));
        }
    }

    private static Set<String> optionFiles(Path rows) throws IOException {
        try (Stream<Path> files = Files.list(rows)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith("OPTIONS"))
                    .collect(Collectors.toSet());
        }
    }

    private static RocksOptions withWords(RocksOptions options, String family, String database) {
        return new RocksOptions(
                options.blockCacheBytes(),
                options.rowCacheBytes(),
                options.writeBufferBytes(),
                options.backgroundJobs(),
                options.backgroundBytesPerSecond(),
                options.blockBytes(),
                options.compression(),
                options.directReads(),
                options.maxOpenFiles(),
                family,
                database);
    }

    /** Whole files are deleted, and with them what had deleted rows of a file that goes on beyond the range. */
    @Test
    void doesNotResurrectDeletedRows() {
        RocksOptions small = RocksOptions.small();
        RocksOptions smallFiles = new RocksOptions(
                small.blockCacheBytes(),
                0,
                64 << 10,
                1,
                0,
                1 << 10,
                RocksOptions.Compression.NONE,
                small.directReads(),
                small.maxOpenFiles(),
                "target_file_size_base=65536;max_bytes_for_level_base=262144;level0_file_num_compaction_trigger=2",
                "");
        int versions = 200;
        int together = 40;
        try (DiskStore opened = RocksRowStore.open(directory.resolve("small"), smallFiles)) {
            for (int version = 0; version < versions; version++) {
                RowBatch batch = opened.newBatch();
                for (int i = 0; i < 520; i++) {
                    batch.put(Family.ROWS, row(version, i), new byte[20]);
                }
                opened.write(batch);
            }
            opened.flush();
            for (int version = 0; version < versions; version++) {
                opened.drop(List.of(new RowRange(Family.ROWS, row(version), row(version + 1))));
                opened.flush();
                if (version % together == together - 1) {
                    opened.compactions()
                            .purge(Family.ROWS, row(version + 1L - together), row(version + 1), Long.MAX_VALUE);
                }
            }
            opened.compactions().compactUrgently();
            assertEquals(0, count(opened, Family.ROWS));
        }
    }
}
