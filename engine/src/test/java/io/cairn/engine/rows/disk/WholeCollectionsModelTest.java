package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.CollectionPart;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowFiles;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.Spill;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the collections that are cached whole with a model. Several threads write and check them under a lock per
 * collection, as commands do, and read them without it, as dry runs do.
 */
final class WholeCollectionsModelTest {
    private static final int THREADS = 4;
    private static final int NAMES = 150;
    private static final List<Family> FAMILIES = List.of(Family.ROWS, Family.SCORES);

    @TempDir
    Path directory;

    private final AtomicLong versions = new AtomicLong();
    private final List<Collection> collections =
            Stream.generate(Collection::new).limit(60).toList();
    private volatile Collection written = collections.get(0);
    private RocksRowStore store;

    /** Both column families have the same rows. */
    private final class Collection {
        final NavigableMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
        volatile long version = versions.incrementAndGet();
    }

    @BeforeEach
    void open() {
        store = RocksRowStore.open(
                directory.resolve("rows"), RocksOptions.small().withRowCacheBytes(1 << 20));
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Seeded(runs = 2)
    void cachedCollectionsFollowConcurrentWrites(long seed) throws Exception {
        Random seeds = new Random(seed);
        collections.forEach(collection -> write(collection, 2 * NAMES, seeds));
        List<FutureTask<?>> tasks = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
            Random random = new Random(seeds.nextLong());
            tasks.add(new FutureTask<>(() -> work(random), null));
        }
        List<Thread> threads = tasks.stream().map(Thread::new).toList();
        threads.forEach(Thread::start);
        for (Thread thread : threads) {
            thread.join();
        }
        for (FutureTask<?> task : tasks) {
            task.get();
        }
        try (RowView snapshot = store.checkpoint(directory.resolve("checkpoint"));
                RowView repair = store.holdCaches()) {
            for (Collection each : collections) {
                for (Family family : FAMILIES) {
                    byte[] from = start(each.version);
                    byte[] to = start(each.version + 1);
                    assertRows(each.rows, CollectionPart.ELEMENTS, snapshot.cursor(family, from, to, ReadMode.DISK));
                    assertRows(each.rows, CollectionPart.ELEMENTS, repair.cursor(family, from, to, ReadMode.DISK));
                }
            }
        }
        assertTrue(store.stats().get("collection_cache_hits") > 1000);
        assertTrue(store.stats().get("collection_cache_evictions") > 0);
    }

    private void work(Random random) {
        for (int step = 1, steps = Tier.choose(1000, 10_000); step <= steps; step++) {
            readWithoutLock(written.version, random);
            Collection collection = collections.get(random.nextInt(random.nextBoolean() ? 4 : collections.size()));
            synchronized (collection) {
                written = collection;
                switch (step % 500) {
                    case 100 -> spill(collection, random);
                    case 200 -> replaceWithIngested(collection, random);
                    case 300 -> store.flush();
                    default -> write(collection, 1 + random.nextInt(6), random);
                }
                check(collection, part(random), random);
            }
        }
    }

    private void write(Collection collection, int changes, Random random) {
        RowBatch batch = change(collection, changes, random);
        store.writeExceptRowCache(batch);
        store.updateRowCache(batch);
    }

    private void spill(Collection collection, Random random) {
        Stream.of(CollectionPart.values()).forEach(part -> check(collection, part, random));
        try (Spill spill = store.newSpill(0)) {
            RowBatch batch = change(collection, NAMES, random);
            store.commit(spill, batch, () -> store.write(batch));
        }
    }

    /** A dry run may also look at the new version before it has rows, and at the old one after it is collected. */
    private void replaceWithIngested(Collection collection, Random random) {
        RowBatch garbage = store.newBatch();
        FAMILIES.forEach(family -> collection.rows.keySet().forEach(key -> garbage.delete(family, key)));
        garbage.ends(collection.version);
        collection.rows.clear();
        collection.version = versions.incrementAndGet();
        change(collection, NAMES, random);
        RowFiles files = store.newFiles();
        FAMILIES.forEach(family -> collection.rows.forEach((key, value) -> files.put(family, key, value)));
        Stream.of(CollectionPart.values())
                .forEach(part -> open(part, collection.version).close());
        files.finish();
        store.write(garbage);
    }

    private RowBatch change(Collection collection, int changes, Random random) {
        RowBatch batch = store.newBatch();
        for (int name : random.ints(changes, 0, NAMES).distinct().toArray()) {
            byte[] key = key(collection.version, name);
            if (random.nextInt(4) == 0) {
                collection.rows.remove(key);
                FAMILIES.forEach(family -> batch.delete(family, key));
            } else {
                byte[] value = value(random.nextInt(random.nextInt(300) == 0 ? 12_000 : 160));
                collection.rows.put(key, value);
                FAMILIES.forEach(family -> batch.put(family, key, value));
            }
        }
        return batch;
    }

    private void check(Collection collection, CollectionPart part, Random random) {
        byte[] key = key(collection.version, random.nextInt(NAMES));
        byte[] from = random.nextInt(4) == 0 ? key : start(collection.version);
        byte[] to = from != key && random.nextInt(4) == 0 ? key : start(collection.version + 1);
        assertRows(
                collection.rows.subMap(from, to),
                part,
                store.wholeCursor(part, from, to, collection.rows.size(), ReadMode.DISK));
        byte[] value = collection.rows.get(key);
        assertEquals(value == null ? -1 : value.length, store.valueBytes(Family.ROWS, key, ReadMode.DISK));
        assertArrayEquals(value, store.get(Family.ROWS, key, ReadMode.DISK_ONCE));
    }

    private static void assertRows(Map<byte[], byte[]> expected, CollectionPart part, RowCursor rows) {
        try (rows) {
            rows.seekToFirst();
            expected.forEach((key, value) -> {
                assertArrayEquals(key, rows.key());
                if (part.hasValue(key)) {
                    assertArrayEquals(value, rows.value());
                }
                rows.next();
            });
            assertFalse(rows.valid());
        }
    }

    private void readWithoutLock(long version, Random random) {
        open(part(random), version).close();
        byte[] value = store.get(Family.ROWS, key(version, random.nextInt(NAMES)), ReadMode.DISK_ONCE);
        if (value != null) {
            assertArrayEquals(value(value.length), value);
        }
    }

    private RowCursor open(CollectionPart part, long version) {
        return store.wholeCursor(part, start(version), start(version + 1), NAMES, ReadMode.PREFETCH);
    }

    private static CollectionPart part(Random random) {
        return CollectionPart.values()[random.nextInt(CollectionPart.values().length)];
    }

    private static byte[] start(long version) {
        return ByteBuffer.allocate(Long.BYTES).putLong(version).array();
    }

    /** Many names are prefixes of others, and one is long. */
    private static byte[] key(long version, int name) {
        byte[] key = Arrays.copyOf(start(version), Long.BYTES + (name == 0 ? 1100 : 1 + name % 5));
        key[Long.BYTES] = (byte) (name / 10 * 17);
        key[key.length - 1] += (byte) (name % 10 < 5 ? 0 : 128);
        return key;
    }

    /** The content follows from the length, so that a torn value shows. */
    private static byte[] value(int length) {
        byte[] value = new byte[length];
        Arrays.fill(value, (byte) length);
        return value;
    }
}
