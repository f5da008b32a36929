package io.cairn.engine.keyspace.batch;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.BatchRows;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.time.Clock;
import io.cairn.testing.Seeded;
import io.cairn.testing.Tier;
import io.cairn.testing.peer.Await;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the time in which a commit has released the commit lock, but has not updated the row cache yet. */
class CacheUpdateTest {
    private static final int SHORT = Long.BYTES;
    private static final int LONG = 20_000;
    private static final int GROUPS = 40;
    private static final int KEYS_PER_GROUP = 3;

    @TempDir
    Path directory;

    private volatile Runnable beforeCacheUpdate = () -> {};
    private final EngineContext context = new EngineContext(Clock.SYSTEM, step -> {
        if (step == Step.BEFORE_CACHE_UPDATE) {
            beforeCacheUpdate.run();
        }
    });
    private final CompletableFuture<Boolean> resumed = new CompletableFuture<>();
    private final List<Thread> threads = new ArrayList<>();
    private Keyspace keyspace;

    @BeforeEach
    void open() {
        AppliedState empty = AppliedState.empty(WalIdentity.of("a".repeat(40)), 1, 0, -1);
        keyspace = new Keyspace(RocksRowStore.open(directory, RocksOptions.small()), null, empty);
        context.keyspace(keyspace);
        write(batch(), 1, SHORT, "a", "b");
    }

    @AfterEach
    void close() throws InterruptedException {
        resumed.complete(true);
        for (Thread thread : threads) {
            thread.join();
        }
        keyspace.close();
    }

    @Test
    void otherKeysAreCommittedAndReadWhileReadersOfTheseKeysWait() throws Exception {
        FutureTask<?> commit = pausedCommit(() -> write(batch(), 2, SHORT, "a", "b"));
        assertEquals(1, cached("a"));

        write(batch(), 7, SHORT, "other");
        assertEquals(7, read(batch(), "other"));
        FutureTask<Long> reader = waiting(() -> read(batch(), "a"));

        resumed.complete(true);
        assertEquals(2, reader.get());
        commit.get();
        assertEquals(2, cached("b"));
    }

    @Test
    void workBetweenCommitsWaitsForTheRowCache() throws Exception {
        pausedCommit(() -> write(batch(), 2, SHORT, "a"));
        FutureTask<Long> work = waiting(() -> keyspace.betweenCommits(() -> cached("a")));
        resumed.complete(true);
        assertEquals(2, work.get());
    }

    @Test
    void aWriteWithoutStripesIsNotOvertaken() throws Exception {
        FutureTask<?> commit = pausedCommit(() -> write(batch(), 2, SHORT, "a"));
        FutureTask<Boolean> later = waiting(() -> {
            keyspace.maintain(rows -> rows.putMeta(KeyHash.of(0, bytes("a")), 0, bytes("a"), row(3, SHORT)));
            return true;
        });
        resumed.complete(true);
        commit.get();
        later.get();
        assertEquals(3, cached("a"));
    }

    /** A cached head of the old value would not match the new value row. */
    @Test
    void aFlushWaitsForTheRowCache() throws Exception {
        pausedCommit(() -> write(batch(), 2, LONG, "a"));
        FutureTask<Long> flush = waiting(() -> {
            keyspace.store().flush();
            return cached("a");
        });
        resumed.complete(true);
        assertEquals(2, flush.get());
    }

    @Test
    void aReplicaReportsAnOffsetOnlyOnceTheRowCacheHasItsRows() throws Exception {
        long before = keyspace.applied();
        FutureTask<?> commit = pausedCommit(() -> {
            CommittableBatch batch = batch();
            batch.begin();
            batch.lockAll(List.of(new DbKey(0, bytes("a"))));
            batch.set(0, bytes("a"), row(2, SHORT));
            batch.replayed(before + 100, 0);
            batch.commit();
        });
        assertEquals(before, keyspace.applied());
        resumed.complete(true);
        commit.get();
        assertEquals(before + 100, keyspace.applied());
    }

    @Test
    void aFailureAfterTheCommitLockStopsWritesAndLeavesNobodyWaiting() {
        beforeCacheUpdate = () -> {
            throw new OutOfMemoryError("injected");
        };
        assertThrows(StorageException.class, () -> write(batch(), 2, SHORT, "a", "b"));
        assertNotNull(keyspace.failure());
        keyspace.awaitCommit();
        assertEquals(2, read(batch(), "a"));
        assertEquals(2, read(batch(), "b"));
    }

    /** The range cache fails at a version that is null, which stands in for running out of memory. */
    @Test
    void theRowCacheGetsABatchAtWhichAnotherCacheFails(@TempDir Path other) {
        byte[] key = bytes("a");
        int hash = KeyHash.of(0, key);
        try (RocksRowStore store =
                RocksRowStore.open(other, RocksOptions.small().withRowCacheBytes(32 << 20))) {
            RowBatch rows = store.newBatch();
            rows.putMeta(hash, 0, key, row(1, SHORT));
            store.write(rows);
            rows.clear();
            rows.putMeta(hash, 0, key, row(2, SHORT));
            ((BatchRows) rows).ended().add(null);
            assertThrows(NullPointerException.class, () -> store.write(rows));
            store.awaitRowCache();
            assertEquals(2, number(store.meta(hash, 0, key, ReadMode.DISK)));
        }
    }

    /**
     * Writers give all keys of a group the next number, with delays before their cache updates. The values do not fit into
     * the cache or a memtable, so readers fill the cache while rows are evicted and flushed. No read may return less than
     * any write or read of its group that has ended before.
     */
    @Seeded(runs = 2, longRuns = 30)
    void readsNeverGoBackInTime(long seed) throws Exception {
        beforeCacheUpdate =
                () -> LockSupport.parkNanos(ThreadLocalRandom.current().nextInt(-200_000, 200_000));
        AtomicLongArray seen = new AtomicLongArray(GROUPS);
        List<FutureTask<?>> writers = new ArrayList<>();
        List<FutureTask<?>> readers = new ArrayList<>();
        int[] lastGroup = {0};
        for (int i = 0; i < 3; i++) {
            Random random = new Random(seed + i);
            CommittableBatch batch = batch();
            writers.add(start(() -> {
                for (int left = Tier.choose(500, 3000); left > 0; left--) {
                    int group = random.nextInt(random.nextBoolean() ? 3 : GROUPS);
                    lastGroup[0] = group; // only a hint for the readers
                    seen.accumulateAndGet(group, increment(batch, group, random), Math::max);
                }
                return true;
            }));
        }
        for (int i = 0; i < 2; i++) {
            Random random = new Random(seed - i - 1);
            CommittableBatch batch = batch();
            readers.add(start(() -> {
                while (!writers.stream().allMatch(FutureTask::isDone)) {
                    int group = random.nextBoolean() ? lastGroup[0] : random.nextInt(GROUPS);
                    long least = seen.get(group);
                    long number = read(batch, group + ":" + random.nextInt(KEYS_PER_GROUP));
                    assertTrue(number >= least, "group " + group + " went back from " + least + " to " + number);
                    seen.accumulateAndGet(group, number, Math::max);
                }
                return true;
            }));
        }
        for (FutureTask<?> task :
                Stream.concat(writers.stream(), readers.stream()).toList()) {
            task.get();
        }
        long commits = 0;
        for (int group = 0; group < GROUPS; group++) {
            commits += read(batch(), group + ":0");
        }
        assertEquals(3L * Tier.choose(500, 3000), commits);
    }

    private static long increment(CommittableBatch batch, int group, Random random) {
        List<DbKey> keys = new ArrayList<>();
        for (int i = 0; i < KEYS_PER_GROUP; i++) {
            keys.add(new DbKey(0, bytes(group + ":" + i)));
        }
        batch.begin();
        batch.lockAll(keys);
        long next = number(batch.write(0, keys.get(0).key())) + 1;
        for (DbKey key : keys) {
            batch.set(0, key.key(), row(next, random.nextInt(3) == 0 ? SHORT : LONG + random.nextInt(2) * LONG));
        }
        batch.commit();
        return next;
    }

    /** Starts a commit, and returns when it has stopped before its cache update. Later commits do not stop. */
    private FutureTask<?> pausedCommit(Runnable commit) {
        CompletableFuture<Boolean> paused = new CompletableFuture<>();
        beforeCacheUpdate = () -> {
            if (paused.complete(true)) {
                resumed.join();
            }
        };
        FutureTask<?> task = start(() -> {
            commit.run();
            return true;
        });
        paused.join();
        return task;
    }

    /** Starts a task, and returns when it waits for the paused commit. */
    private <T> FutureTask<T> waiting(Callable<T> work) throws IOException {
        FutureTask<T> task = start(work);
        Thread thread = threads.get(threads.size() - 1);
        Await.await(
                "the task waits or ends",
                () -> task.isDone()
                        || Arrays.stream(thread.getStackTrace())
                                .anyMatch(frame -> frame.getClassName().endsWith(".PendingCacheUpdates")
                                        || frame.getClassName().endsWith(".Publications")));
        assertFalse(task.isDone(), "the task has not waited");
        return task;
    }

    private <T> FutureTask<T> start(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread thread = new Thread(task);
        threads.add(thread);
        thread.start();
        return task;
    }

    private CommittableBatch batch() {
        return new CommittableBatch(context, true);
    }

    private static void write(CommittableBatch batch, long number, int bytes, String... keys) {
        batch.begin();
        batch.lockAll(Stream.of(keys).map(key -> new DbKey(0, bytes(key))).toList());
        for (String key : keys) {
            batch.set(0, bytes(key), row(number, bytes));
        }
        batch.commit();
    }

    private static long read(CommittableBatch batch, String key) {
        batch.begin();
        try {
            return number(batch.read(0, bytes(key)));
        } finally {
            batch.commit();
        }
    }

    /** Reads from the store without waiting for any commit. */
    private long cached(String key) {
        return number(keyspace.store().meta(KeyHash.of(0, bytes(key)), 0, bytes(key), ReadMode.DISK));
    }

    private static byte[] row(long number, int bytes) {
        byte[] payload = ByteBuffer.allocate(bytes).putLong(number).array();
        return MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, payload);
    }

    private static long number(byte @Nullable [] row) {
        return row == null ? 0 : MetaRow.payloadLong(row, 0);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(US_ASCII);
    }
}
