package io.cairn.engine.types;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.Loader;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.ScanLimit;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.testing.Seeded;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares values that were read ahead with the same values read directly. */
final class ValueReadAheadTest {
    private static final int KEYS = 300;
    private static final long AMPLE_BYTES = 32 << 20;

    @TempDir
    Path directory;

    private final AtomicInteger reads = new AtomicInteger();
    private final List<ValueReadAhead.Key> keys = new ArrayList<>();
    private RowStore store;
    private RowView view;

    /** Stores values of all sizes, whose rows are not in the order of their keys. */
    private void fill(Random random) {
        store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.small());
        Loader loader = new Loader(store, Workbench.keyspace(store).state(), Limits.DEFAULT);
        for (int i = 0; i < KEYS; i++) {
            add(loader, (random.nextInt() + ":" + i).getBytes(UTF_8), random);
        }
        loader.finish();
        view = store.checkpoint(directory.resolve("checkpoint"));
        try (RowCursor rows = view.cursor(Family.META, new byte[0], null, ReadMode.DISK)) {
            for (rows.seekToFirst(); rows.valid(); rows.next()) {
                keys.add(new ValueReadAhead.Key(0, rows.key(), rows.value(), view));
            }
        }
        assertEquals(KEYS, keys.size());
    }

    private static void add(Loader loader, byte[] key, Random random) {
        ValueType type = List.of(ValueType.STRING, ValueType.LIST, ValueType.SET, ValueType.ZSET, ValueType.HASH)
                .get(random.nextInt(5));
        if (type == ValueType.STRING) {
            loader.string(0, key, -1, "x".repeat(1 << random.nextInt(19)).getBytes(UTF_8));
            return;
        }
        int count = 1 + random.nextInt(60);
        int longest = random.nextBoolean() ? 500 : 2000;
        boolean isTimed = random.nextBoolean();
        loader.begin(0, key, -1, type, count);
        for (int i = 0; i < count; i++) {
            byte[] member = (i + "x".repeat(random.nextInt(longest))).getBytes(UTF_8);
            switch (type) {
                case ZSET -> loader.scored(member, i);
                case HASH -> loader.timedPair(member, key, isTimed && random.nextBoolean() ? Workbench.NOW + i : -1);
                default -> loader.element(member);
            }
        }
        loader.end();
    }

    @AfterEach
    void close() {
        DiskReads.injectFaults(null);
        view.close();
        store.close();
    }

    private ValueReadAhead readAhead(long budgetBytes) {
        Iterator<ValueReadAhead.Key> source = keys.iterator();
        return new ValueReadAhead(view, () -> source.hasNext() ? source.next() : null, budgetBytes);
    }

    /** Returns the calls that a sink receives for a value. */
    private static List<String> drained(ValueReadAhead.Key key, RowView from) throws IOException {
        List<String> calls = new ArrayList<>();
        EntrySink sink = (EntrySink) Proxy.newProxyInstance(
                EntrySink.class.getClassLoader(), new Class<?>[] {EntrySink.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("longString")) {
                        arguments[4] = ((InputStream) arguments[4]).readAllBytes();
                    }
                    calls.add(method.getName() + Arrays.deepHashCode(arguments));
                    return null;
                });
        DataTypes.drain(0, key.metaKey(), key.row(), from, sink);
        return calls;
    }

    @Seeded(runs = 10)
    void returnsTheSameValuesWithinAnyBudgetEvenIfItsReadsFail(long seed) throws IOException {
        Random random = new Random(seed);
        fill(random);
        DiskReads.injectFaults(mode -> {
            if (mode == ReadMode.PREFETCH && reads.incrementAndGet() % 7 == 0) {
                throw new StorageException("injected");
            }
        });
        long budgetBytes = 8192L << random.nextInt(7);
        try (ValueReadAhead ahead = readAhead(budgetBytes)) {
            for (int i = 0; i < KEYS; i++) {
                ValueReadAhead.Key key = ahead.next();
                assertEquals(keys.get(i), key);
                assertEquals(drained(key, view), drained(key, key.rows()));
                assertTrue(key.loadedBytes() <= budgetBytes / 8);
                assertTrue(keys.stream()
                                .skip(i + 1)
                                .mapToLong(ValueReadAhead.Key::loadedBytes)
                                .sum()
                        <= budgetBytes);
            }
            assertNull(ahead.next());
        }
        assertTrue(keys.stream().anyMatch(key -> key.loadedBytes() > 0));
    }

    @Test
    void leavesNothingToReadForValuesThatFit() throws IOException {
        fill(new Random(1));
        try (ValueReadAhead ahead = readAhead(AMPLE_BYTES)) {
            keys.forEach(key -> assertEquals(key, ahead.next()));
        }
        DiskReads.injectFaults(mode -> reads.incrementAndGet());
        for (ValueReadAhead.Key key : keys) {
            drained(key, key.rows());
            assertEquals(0, reads.get(), MetaRow.type(key.row()).toString());
        }
    }

    @Test
    void staysCloseIfRowsAreTooLongToKeep() {
        fill(new Random(4));
        keys.removeIf(key -> !MetaRow.inRows(key.row()) || MetaRow.type(key.row()) != ValueType.STRING);
        AtomicInteger taken = new AtomicInteger();
        ValueReadAhead.Key any = keys.get(0);
        try (ValueReadAhead ahead = new ValueReadAhead(
                view,
                () -> new ValueReadAhead.Key(taken.incrementAndGet(), any.metaKey(), any.row(), view),
                32 << 10)) {
            for (int i = 1; i < 50; i++) {
                assertEquals(0, ahead.next().loadedBytes());
                assertTrue(taken.get() <= i + 16, taken + " keys were taken for " + i);
            }
        }
    }

    @Test
    void continuesWithoutItsPool() throws IOException {
        fill(new Random(2));
        view.scanPool().close();
        try (ValueReadAhead ahead = readAhead(AMPLE_BYTES)) {
            for (ValueReadAhead.Key key : keys) {
                assertEquals(drained(key, view), drained(key, ahead.next().rows()));
            }
        }
    }

    @Test
    void throwsAFailureOfTheScanAfterTheKeysBeforeIt() {
        fill(new Random(3));
        try (ValueReadAhead ahead = new ValueReadAhead(view, keys.iterator()::next)) {
            keys.forEach(key -> assertEquals(key, ahead.next()));
            assertThrows(NoSuchElementException.class, ahead::next);
        }
    }

    @Test
    void noCursorReachesAnExcludedValue() throws IOException {
        fill(new Random(5));
        keys.removeIf(key -> !MetaRow.inRows(key.row()));
        keys.sort(Comparator.comparingLong(key -> MetaRow.version(key.row())));
        long[] versions =
                keys.stream().mapToLong(key -> MetaRow.version(key.row())).toArray();
        ScanLimit limit = new ScanLimit(1, versions[0], versions[5], versions[6], versions[20]);
        RowView watched = (RowView) Proxy.newProxyInstance(
                RowView.class.getClassLoader(), new Class<?>[] {RowView.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("cursor") && arguments[3] == ReadMode.PREFETCH) {
                        long from = ByteBuffer.wrap((byte[]) arguments[1]).getLong();
                        long to = ByteBuffer.wrap((byte[]) arguments[2]).getLong();
                        assertTrue(to <= limit.nextExcluded(from), from + " to " + to);
                    }
                    return method.invoke(view, arguments);
                });
        keys.remove(20); // it belongs to another batch
        try (ValueLoader loader = new ValueLoader(watched, limit, versions[versions.length - 1])) {
            for (ValueReadAhead.Key key : keys) {
                long version = MetaRow.version(key.row());
                RowView loaded = loader.load(key.row(), length -> true);
                assertEquals(limit.nextExcluded(version) != version, loaded instanceof LoadedRows);
                assertEquals(drained(key, view), drained(key, loaded));
            }
        }
    }
}
