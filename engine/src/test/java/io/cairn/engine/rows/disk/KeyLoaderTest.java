package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.WantedKey;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Loading keys in batches never leaves an outdated row in the cache. */
class KeyLoaderTest {
    private static final int KEYS = 400;

    @Seeded(runs = 5)
    void readsSeeTheLastWriteWhileKeysAreLoaded(long seed, @TempDir Path directory) {
        Random random = new Random(seed);
        List<WantedKey> keys = IntStream.range(0, KEYS)
                .mapToObj(i -> new WantedKey(0, ByteText.bytes("k" + i), i % 4 != 0))
                .sorted(WantedKey.ORDER)
                .toList();
        byte[][] model = new byte[KEYS][];
        for (int round = 0; round < 6; round++) {
            try (RocksRowStore store = RocksRowStore.open(directory, RocksOptions.small())) {
                AtomicBoolean ends = new AtomicBoolean();
                CompletableFuture<?> loads = CompletableFuture.runAsync(() -> {
                    while (!ends.get()) {
                        store.cold().load(keys);
                    }
                });
                try {
                    for (int step = 0; step < 2 * KEYS; step++) {
                        int at = random.nextInt(KEYS);
                        byte[] name = keys.get(at).name();
                        if (random.nextBoolean()) {
                            model[at] = write(store, name, model[at], random);
                        } else {
                            assertArrayEquals(model[at], store.meta(RowHash.of(0, name), 0, name, ReadMode.DISK));
                        }
                        if (step % 300 == 299) {
                            store.flush();
                        }
                    }
                } finally {
                    ends.set(true);
                    loads.join();
                }
                store.flush();
            }
        }
    }

    @Test
    void loadsOnlyWhatIsWantedAndReportsEachValueRead(@TempDir Path directory) {
        List<WantedKey> keys = IntStream.range(0, 40)
                .mapToObj(i -> new WantedKey(0, ByteText.bytes("k" + i), i % 2 == 0))
                .toList();
        Random random = new Random(1);
        List<byte[]> rows;
        try (RocksRowStore store = RocksRowStore.open(directory, RocksOptions.small())) {
            rows = keys.stream()
                    .map(key -> write(store, key.name(), null, random))
                    .toList();
            store.flush();
        }
        try (RocksRowStore store = RocksRowStore.open(directory, RocksOptions.small())) {
            assertTrue(keys.stream().allMatch(store.cold()::isCold));
            store.cold().load(keys);
            for (int i = 0; i < keys.size(); i++) {
                WantedKey key = keys.get(i);
                boolean isLong = SplitRow.isLong(rows.get(i));
                assertTrue(store.cold().isInMemory(key));
                assertEquals(isLong && !key.needsValue(), store.cold().isCold(new WantedKey(0, key.name(), true)));
                // Without this, a primary would record no old row for its replicas.
                assertEquals(!isLong || key.needsValue(), store.cold().takeValueRead(RowHash.of(0, key.name())));
            }
        }
    }

    /** The long rows all have the same head, so only the rules of the cache tell their values apart. */
    private static byte[] write(RocksRowStore store, byte[] name, byte[] before, Random random) {
        byte[] value = new byte[random.nextInt(4) == 0 ? 20 : 6000];
        random.nextBytes(value);
        byte[] row = MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, value);
        RowBatch batch = store.newBatch();
        batch.putMeta(RowHash.of(0, name), 0, name, row);
        if (SplitRow.hasValueRow(before) && !SplitRow.hasValueRow(row)) {
            batch.deleteValue(RowHash.of(0, name), 0, name);
        }
        store.write(batch);
        return row;
    }
}
