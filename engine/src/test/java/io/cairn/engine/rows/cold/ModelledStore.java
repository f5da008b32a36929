package io.cairn.engine.rows.cold;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.PointReaderState;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.SplitRow;
import io.cairn.engine.rows.WantedKey;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.DirectReads;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A store with a running point reader, and the meta rows that it must have. */
final class ModelledStore implements AutoCloseable {
    private final Path directory;
    private final RocksOptions options;
    private final Random random;
    private final Map<WantedKey, byte[]> model = new TreeMap<>(WantedKey.ORDER);
    private RocksRowStore store;

    ModelledStore(Path directory, RocksOptions options, long seed) {
        assumeTrue(DirectReads.areSupported(directory), "the file system lacks direct I/O");
        this.directory = directory;
        this.options = options;
        this.random = new Random(seed);
        this.store = RocksRowStore.open(directory, options);
    }

    static RocksOptions options(
            long rowCacheBytes, int blockBytes, RocksOptions.Compression compression, int files, String ofFamilies) {
        return new RocksOptions(
                8 << 20, rowCacheBytes, 1 << 20, 4, 0, blockBytes, compression, DirectReads.YES, files, ofFamilies, "");
    }

    RocksRowStore store() {
        return store;
    }

    /** Flushes, and empties all caches. */
    void reopen() {
        store.flush();
        store.close();
        store = RocksRowStore.open(directory, options);
        review();
    }

    /** Starts the reader, or makes it follow the compactions. */
    void review() {
        store.reviewCaches(0);
        PointReaderState state = store.cold().pointReaderState();
        assumeTrue(
                state != PointReaderState.NO_AIO && state != PointReaderState.UNSUPPORTED_PLATFORM,
                "this system lacks Linux AIO");
        assertEquals(PointReaderState.RUNNING, state);
    }

    static int hash(WantedKey key) {
        return RowHash.of(key.namespace(), key.name());
    }

    /** Writes a new value that can be compressed. A negative length deletes the key. */
    void set(WantedKey key, int bytes) {
        RowBatch batch = store.newBatch();
        set(batch, key, bytes);
        store.write(batch);
    }

    void set(RowBatch batch, WantedKey key, int bytes) {
        byte[] row = null;
        if (bytes < 0) {
            batch.deleteMeta(hash(key), key.namespace(), key.name());
        } else {
            byte[] start = new byte[Math.min(bytes, 8)];
            random.nextBytes(start);
            row = MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, Arrays.copyOf(start, bytes));
            batch.putMeta(hash(key), key.namespace(), key.name(), row);
        }
        if (SplitRow.hasValueRow(model.put(key, row)) && !SplitRow.hasValueRow(row)) {
            batch.deleteValue(hash(key), key.namespace(), key.name());
        }
    }

    /** Like EXPIRE, it writes only the head if the value is on disk. */
    void expire(WantedKey key) {
        byte[] head = store.head(hash(key), key.namespace(), key.name(), ReadMode.DISK);
        if (head != null) {
            long millis = 1L + random.nextInt(1 << 30);
            model.put(key, MetaRow.withExpiry(model.get(key), millis));
            RowBatch batch = store.newBatch();
            batch.putMeta(hash(key), key.namespace(), key.name(), MetaRow.withExpiry(head, millis));
            store.write(batch);
        }
    }

    void forget(int namespace) {
        model.keySet().removeIf(key -> key.namespace() == namespace);
    }

    byte @Nullable [] read(WantedKey key, ReadMode mode) {
        return store.meta(hash(key), key.namespace(), key.name(), mode);
    }

    void check(WantedKey key) {
        assertArrayEquals(model.get(key), read(key, ReadMode.DISK), () -> Arrays.toString(key.name()));
    }

    /** Passes cold keys to the reader alone, and returns how many it has declined. */
    long load(List<WantedKey> keys) {
        long declined = stat("point_declined_keys");
        Objects.requireNonNull(store.cold().startLoad(keys), "no key is cold").join();
        return stat("point_declined_keys") - declined;
    }

    /** Checks that the reader loads the right rows of keys that are all cold. */
    void checkAnswered(List<WantedKey> keys) {
        long answered = stat("point_answered_keys");
        for (int from = 0; from < keys.size(); from += 300) {
            List<WantedKey> batch = keys.subList(from, Math.min(keys.size(), from + 300));
            assertEquals(0, load(batch), "declined keys");
            assertTrue(batch.stream().allMatch(store.cold()::isInMemory));
            batch.forEach(this::check);
        }
        assertEquals(keys.size(), stat("point_answered_keys") - answered);
    }

    long stat(String name) {
        return store.stats().get(name);
    }

    @Override
    public void close() {
        store.close();
    }
}
