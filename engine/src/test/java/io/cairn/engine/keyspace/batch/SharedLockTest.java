package io.cairn.engine.keyspace.batch;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.DbKey;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.lock.BlockingBatch;
import io.cairn.engine.keyspace.lock.LockMode;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.keyspace.state.Keyspace;
import io.cairn.engine.rows.WouldBlockException;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.platform.time.Clock;
import io.cairn.wal.WalIdentity;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Interleaves batches on one thread, to show which of them may hold the stripe of a key at the same time. */
class SharedLockTest {
    private static final long NOW = 1_000_000;
    private static final long DEADLINE = NOW + 10;
    private static final byte[] KEY = bytes("collection");
    private static final List<DbKey> KEYS = List.of(new DbKey(0, KEY));

    private final EngineContext context = new EngineContext(Clock.SYSTEM);

    @BeforeEach
    void createCollectionInRows() {
        context.keyspace(
                new Keyspace(new MemoryRowStore(), null, AppliedState.empty(WalIdentity.of("a".repeat(40)), 4, 0, -1)));
        CommittableBatch batch = begin(NOW);
        assertTrue(batch.tryLock(0, KEY));
        batch.set(0, KEY, MetaRow.allocate(ValueType.SET, Encoding.HASHTABLE, true, DEADLINE, 16));
        batch.commit();
    }

    @Test
    void readersOverlapAndExcludeAWriterUntilTheLastHasFinished() {
        CommittableBatch first = reader();
        CommittableBatch second = reader();
        CommittableBatch third = begin(NOW);
        assertNull(third.tryLockAll(KEYS, LockMode.SHARED));
        CommittableBatch writer = begin(NOW);
        for (CommittableBatch reader : List.of(first, second, third)) {
            assertFalse(writer.tryLock(0, KEY));
            reader.commit();
        }
        assertTrue(writer.tryLock(0, KEY));
    }

    @Test
    void writerExcludesReaders() {
        CommittableBatch writer = begin(NOW);
        assertTrue(writer.tryLock(0, KEY));
        CommittableBatch reader = begin(NOW);
        assertEquals(LockMode.SHARED, missingLock(reader));
        assertFalse(reader.tryLockForRead(0, KEY, LockMode.SHARED));
        BlockingBatch blocker = Objects.requireNonNull(reader.tryLockAll(KEYS, LockMode.SHARED));
        assertEquals(writer.owner(), blocker.owner());
        writer.commit();
        assertNotNull(reader.read(0, KEY));
    }

    @Test
    void onlyTheLastReaderCanUpgrade() {
        CommittableBatch first = reader();
        CommittableBatch second = reader();
        assertFalse(first.tryLock(0, KEY));
        assertFalse(second.tryLock(0, KEY));
        first.commit();
        assertTrue(second.tryLock(0, KEY));
        assertEquals(LockMode.SHARED, missingLock(begin(NOW)));
        second.commit();
        assertTrue(begin(NOW).tryLock(0, KEY));
    }

    @Test
    void waitingWriterGoesBeforeLaterReaders() {
        CommittableBatch early = reader();
        CommittableBatch writer = begin(NOW);
        BlockingBatch blocker = Objects.requireNonNull(writer.tryLockAll(KEYS));
        CommittableBatch late = begin(NOW);
        assertEquals(LockMode.SHARED, missingLock(late));
        assertNotNull(early.read(0, KEY), "a reader keeps the stripe that it has");
        assertFalse(blocker.isOver());

        early.commit();
        assertTrue(blocker.isOver());
        assertEquals(LockMode.SHARED, missingLock(late));
        assertNull(writer.tryLockAll(KEYS));
        writer.commit();
        assertNotNull(late.read(0, KEY));
    }

    @Test
    void readerOutlastsTheReservationOfAWriterThatNeverReturns() {
        CommittableBatch early = reader();
        assertNotNull(begin(NOW).tryLockAll(KEYS));
        early.commit();
        assertNull(begin(NOW).tryLockAll(KEYS, LockMode.SHARED));
        reader();
    }

    @Test
    void eventLoopOutlastsAReservationIfNoReaderWasOnADiskThread() {
        CommittableBatch loop = new CommittableBatch(context, false);
        loop.begin(NOW);
        assertNotNull(loop.read(0, KEY));
        assertNotNull(begin(NOW).tryLockAll(KEYS));
        loop.commit();
        loop.begin(NOW);
        assertNull(loop.tryLockAll(KEYS, LockMode.SHARED));
    }

    @Test
    void eventLoopDoesNotWaitForAReaderOnADiskThread() {
        reader();
        CommittableBatch loop = new CommittableBatch(context, false);
        loop.begin(NOW);
        assertNotNull(loop.tryLockAll(KEYS));
    }

    /** That writer has left its event loop, and may need this very loop to return. */
    @Test
    void eventLoopDoesNotWaitForAWriterThatADiskThreadHasDelayed() {
        CommittableBatch early = reader();
        CommittableBatch loop = new CommittableBatch(context, false);
        loop.begin(NOW);
        assertNotNull(loop.tryLockAll(KEYS));
        early.commit();
        assertNotNull(loop.tryLockAll(KEYS, LockMode.SHARED), "the event loop waited until the reservation had ended");
        assertEquals(LockMode.SHARED, missingLock(begin(NOW)), "the stripe is still reserved");
        assertNull(loop.tryLockAll(KEYS));
        loop.commit();
        reader();
    }

    /** The first reader's batch may take effect only at its commit, and no client may see the key expired before. */
    @Test
    void keyDoesNotExpireWhileAReaderThatFoundItAliveHoldsIt() {
        CommittableBatch early = reader();
        CommittableBatch late = begin(DEADLINE);
        assertEquals(LockMode.EXCLUSIVE, missingLock(late));
        assertNull(late.tryLockAll(KEYS, LockMode.SHARED));
        assertEquals(LockMode.EXCLUSIVE, missingLock(late));
        early.commit();
        assertNull(late.read(0, KEY));
    }

    @Test
    void readerOfManyKeysReleasesEachStripeOnce() {
        List<DbKey> keys = IntStream.range(0, 20_000)
                .mapToObj(i -> new DbKey(0, bytes("key:" + i % 10_000)))
                .toList();
        CommittableBatch first = begin(NOW);
        CommittableBatch second = begin(NOW);
        assertNull(first.tryLockAll(keys, LockMode.SHARED));
        assertNull(second.tryLockAll(keys, LockMode.SHARED));
        first.commit();
        first.begin(NOW);
        assertTrue(keys.stream().noneMatch(key -> first.tryLock(0, key.key())));
        second.commit();
        assertTrue(keys.stream().allMatch(key -> first.tryLock(0, key.key())));
    }

    private CommittableBatch begin(long nowMillis) {
        CommittableBatch batch = new CommittableBatch(context, true);
        batch.begin(nowMillis);
        return batch;
    }

    /** Returns an open batch that has read the key. */
    private CommittableBatch reader() {
        CommittableBatch batch = begin(NOW);
        assertNotNull(batch.read(0, KEY));
        return batch;
    }

    private static LockMode missingLock(CommittableBatch batch) {
        return ((BatchNeeds.Key) assertThrows(WouldBlockException.class, () -> batch.read(0, KEY))
                        .need())
                .mode();
    }
}
