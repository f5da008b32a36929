package io.cairn.engine.keyspace.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

final class KeyspaceLockTest {
    private static final int ROUNDS = 3000;

    private final KeyspaceLock keyspaceLock = new KeyspaceLock();

    private static <T> FutureTask<T> start(java.util.concurrent.Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread thread = new Thread(task, "other");
        thread.setDaemon(true);
        thread.start();
        return task;
    }

    @Test
    void exclusiveLockExcludesAllOtherThreads() throws Exception {
        AtomicInteger inside = new AtomicInteger();
        int[] changes = new int[1]; // guarded by being alone
        List<FutureTask<Void>> tasks = new ArrayList<>();
        for (int thread = 0; thread < 3; thread++) {
            int owner = keyspaceLock.newOwner();
            tasks.add(start(() -> {
                for (int i = 0; i < ROUNDS; i++) {
                    keyspaceLock.enter(owner);
                    inside.incrementAndGet();
                    inside.decrementAndGet();
                    keyspaceLock.leave(owner);
                }
                return null;
            }));
            tasks.add(start(() -> {
                for (int i = 0; i < ROUNDS; i++) {
                    keyspaceLock.lockExclusively();
                    assertEquals(0, inside.get());
                    changes[0]++;
                    keyspaceLock.unlockExclusively();
                }
                return null;
            }));
        }
        for (FutureTask<Void> task : tasks) {
            task.get();
        }
        assertEquals(3 * ROUNDS, changes[0]);
    }

    @Test
    void longRunningBatchIsReportedAndDoesNotBlockSharedLocks() throws Exception {
        int lasting = keyspaceLock.newOwner();
        int other = keyspaceLock.newOwner();
        keyspaceLock.enter(lasting);
        BlockingBatch blockingBatch = start(keyspaceLock::tryLockExclusively).get();
        assertNotNull(blockingBatch);
        assertEquals(lasting, blockingBatch.owner());
        start(() -> {
                    keyspaceLock.enter(other); // would wait for ever if the gate were still closed
                    keyspaceLock.leave(other);
                    return null;
                })
                .get();
        assertSame(
                blockingBatch,
                start(keyspaceLock::tryLockExclusively).get(),
                "nobody closes the gate again while it lasts");
        assertFalse(blockingBatch.isOver());
        keyspaceLock.leave(lasting);
        while (!blockingBatch.isOver()) {
            LockSupport.parkNanos(100_000);
        }
        assertNull(start(keyspaceLock::tryLockExclusively).get());
    }

    @Test
    void laterBatchOfTheSameOwnerIsDistinct() {
        int owner = keyspaceLock.newOwner();
        keyspaceLock.enter(owner);
        BlockingBatch blockingBatch = keyspaceLock.blockingBatch(owner);
        assertFalse(blockingBatch.isOver());
        keyspaceLock.leave(owner);
        keyspaceLock.enter(owner);
        assertTrue(blockingBatch.isOver());
        keyspaceLock.leave(owner);
        assertTrue(keyspaceLock.blockingBatch(owner).isOver());
    }

    @Test
    void awaitInsideWaitsForBatchesInProgress() throws Exception {
        int lasting = keyspaceLock.newOwner();
        int other = keyspaceLock.newOwner();
        assertTrue(keyspaceLock.awaitInside(0));
        keyspaceLock.enter(lasting);
        assertFalse(keyspaceLock.awaitInside(1));
        FutureTask<Boolean> waiting = start(() -> keyspaceLock.awaitInside(Long.MAX_VALUE));
        keyspaceLock.enter(other); // nobody is kept out
        keyspaceLock.leave(other);
        assertFalse(waiting.isDone());
        keyspaceLock.leave(lasting);
        assertTrue(waiting.get());
    }

    @Test
    void sharedWaiterEntersBeforeTheNextExclusiveLock() throws Exception {
        int owner = keyspaceLock.newOwner();
        CountDownLatch alone = new CountDownLatch(1);
        AtomicInteger entered = new AtomicInteger();
        keyspaceLock.lockExclusively();
        FutureTask<Void> waiting = start(() -> {
            alone.countDown();
            keyspaceLock.enter(owner);
            entered.incrementAndGet();
            keyspaceLock.leave(owner);
            return null;
        });
        alone.await();
        while (!keyspaceLock.hasWaiting()) {
            LockSupport.parkNanos(100_000);
        }
        keyspaceLock.unlockExclusively();
        keyspaceLock.lockExclusively();
        assertEquals(1, entered.get());
        keyspaceLock.unlockExclusively();
        waiting.get();
    }

    @Test
    void exclusiveLockIsReentrantAndAllowsSharedEntry() {
        int owner = keyspaceLock.newOwner();
        keyspaceLock.lockExclusively();
        keyspaceLock.lockExclusively();
        keyspaceLock.enter(owner);
        keyspaceLock.enter();
        keyspaceLock.leave();
        keyspaceLock.leave(owner);
        keyspaceLock.unlockExclusively();
        assertTrue(keyspaceLock.isExclusive());
        keyspaceLock.runUnlocked(() -> assertFalse(keyspaceLock.isExclusive()));
        assertTrue(keyspaceLock.isExclusive());
        keyspaceLock.unlockExclusively();
        assertFalse(keyspaceLock.isExclusive());
    }

    @Test
    void reusesAnIdWithoutProlongingTheWaitForItsFormerBatch() {
        for (int i = 0; i < KeyspaceLock.OWNERS_MAX; i++) {
            keyspaceLock.newOwner();
        }
        assertThrows(IllegalStateException.class, keyspaceLock::newOwner);
        keyspaceLock.lockExclusively();
        keyspaceLock.unlockExclusively();

        keyspaceLock.enter(7);
        BlockingBatch former = keyspaceLock.blockingBatch(7);
        keyspaceLock.leave(7);
        keyspaceLock.releaseOwner(7);
        assertEquals(7, keyspaceLock.newOwner());
        keyspaceLock.enter(7);
        assertTrue(former.isOver());
    }
}
