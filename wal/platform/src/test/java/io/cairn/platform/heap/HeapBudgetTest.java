package io.cairn.platform.heap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class HeapBudgetTest {
    private static final long MIB = 1 << 20;
    private static final long HEAP_BYTES = 816 * MIB;

    /** It has 500 MiB, and a blocked consumer can raise the total to 600 MiB. */
    private final HeapBudget budget = new HeapBudget(HEAP_BYTES);

    private final HeapAccount clients = budget.open(HeapLimit.CLIENTS);
    private final HeapAccount applier = budget.open(HeapLimit.APPLIER);
    private final HeapAccount scripts = budget.open(HeapLimit.RUNNING_SCRIPTS);

    @Test
    void theFixedSharesAndTheBudgetFitIntoEveryHeap() {
        for (long heap = 32 * MIB; heap < 1L << 40; heap += heap / 7) {
            long sum = 16 * MIB + new HeapBudget(heap).capacityBytes();
            for (HeapLimit limit : HeapLimit.values()) {
                sum += limit.kind() == HeapLimit.Kind.FIXED ? limit.bytes(heap) : 0;
            }
            assertTrue(sum <= heap, sum + " bytes in a heap of " + heap);
        }
    }

    @Test
    void eachConsumerAloneGetsItsEntireLimit() {
        for (long heap = 32 * MIB; heap < 1L << 40; heap *= 2) {
            for (HeapLimit limit : HeapLimit.values()) {
                if (limit.kind() != HeapLimit.Kind.FIXED && limit.kind() != HeapLimit.Kind.THRESHOLD) {
                    assertTrue(new HeapBudget(heap).open(limit).tryResize(limit.bytes(heap)), limit + " in " + heap);
                }
            }
        }
    }

    @Test
    void smallChangesDoNotTakeTheLock() throws Exception {
        clients.resize(100 * MIB);
        synchronized (budget) {
            assertTrue(start(() -> {
                        clients.resize(100 * MIB + 4096);
                        clients.withdraw();
                        applier.resize(0);
                        applier.claim(4096);
                        return scripts.tryResize(4096) && !budget.hasWaiters();
                    })
                    .get());
        }
    }

    @Test
    void aWaitingConsumerIsNotOvertaken() {
        assertTrue(clients.tryResize(400 * MIB));
        assertFalse(applier.requestResize(450 * MIB, true));
        assertFalse(scripts.tryResize(60 * MIB));
        clients.resize(0);
        assertFalse(clients.requestResize(400 * MIB, true));
        assertTrue(applier.requestResize(450 * MIB, true));
        clients.withdraw();
        assertFalse(budget.hasWaiters());
        assertTrue(scripts.tryResize(50 * MIB));
    }

    @Test
    void theApplierPassesARequestThatCannotBeServed() {
        scripts.resize(250 * MIB);
        assertFalse(clients.requestResize(400 * MIB, true));
        assertTrue(applier.awaitResize(10 * MIB, 0));
    }

    @Test
    void aClientDoesNotWaitForTheEndOfARepair() {
        budget.open(HeapLimit.REPAIR_INDEX).resize(200 * MIB);
        budget.open(HeapLimit.USERS).resize(50 * MIB);
        assertTrue(clients.requestResize(400 * MIB, true));
    }

    @Test
    void theLargestHolderProceedsIfAllAreBlocked() {
        clients.resize(200 * MIB);
        applier.resize(300 * MIB);
        assertFalse(clients.requestResize(400 * MIB, true));
        assertTrue(applier.requestResize(450 * MIB, true));
        assertFalse(clients.requestResize(400 * MIB, true));
    }

    @Test
    void anOverdraftStopsTheOthersUntilItIsReleased() {
        clients.resize(400 * MIB);
        assertFalse(applier.awaitResize(600 * MIB, 1));
        assertFalse(budget.hasWaiters());
        applier.resize(600 * MIB);
        assertFalse(scripts.tryResize(MIB));
        applier.close();
        applier.resize(600 * MIB);
        assertTrue(scripts.tryResize(MIB));
        assertEquals(401 * MIB, budget.reservedBytes());
    }

    @Test
    void storedObjectsShareALimitThatLeavesClientsTheirs() {
        applier.resize(600 * MIB);
        assertTrue(budget.open(HeapLimit.EVALUATED_SCRIPTS).tryResize(50 * MIB));
        assertTrue(budget.open(HeapLimit.USERS).tryResize(100 * MIB));
        assertTrue(budget.open(HeapLimit.LOADED_SCRIPTS).tryResize(100 * MIB));
        assertFalse(budget.open(HeapLimit.FUNCTIONS).tryResize(20 * MIB));
        assertTrue(budget.open(HeapLimit.FUNCTIONS).tryResize(2 * MIB));
        applier.resize(0);
        assertTrue(clients.requestResize(clients.limitBytes(), true));
    }

    @Test
    void concurrentConsumersAllFinishWithinTheCeiling() throws Exception {
        List<FutureTask<Boolean>> consumers = new ArrayList<>();
        for (int seed = 0; seed < 6; seed++) {
            Random random = new Random(seed);
            consumers.add(start(() -> {
                for (int i = 0; i < 200; i++) {
                    try (HeapAccount account = budget.open(HeapLimit.APPLIER)) {
                        assertTrue(account.awaitResize(random.nextInt(500) * MIB, Long.MAX_VALUE));
                        assertTrue(budget.reservedBytes() <= 600 * MIB);
                    }
                }
                return true;
            }));
        }
        for (FutureTask<Boolean> consumer : consumers) {
            assertTrue(consumer.get());
        }
        assertEquals(0, budget.reservedBytes());
    }

    private static FutureTask<Boolean> start(Callable<Boolean> work) {
        FutureTask<Boolean> task = new FutureTask<>(work);
        new Thread(task, "consumer").start();
        return task;
    }
}
