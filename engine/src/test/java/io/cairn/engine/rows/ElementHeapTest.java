package io.cairn.engine.rows;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.platform.heap.HeapAccount;
import io.cairn.platform.heap.HeapBudget;
import io.cairn.platform.heap.HeapLimit;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

final class ElementHeapTest {
    private static final long ELEMENT_BYTES = 24 << 20;

    /** It holds the two copies of one element. */
    private final HeapBudget budget = new HeapBudget(112 << 20);

    private ElementHeap impatient() {
        return new ElementHeap(budget, 1);
    }

    @Test
    void reservesTwoCopiesOfTheLargestPartUntilItIsReleased() {
        try (ElementHeap heap = impatient()) {
            heap.cover(LargeRows.THRESHOLD_BYTES);
            assertEquals(0, budget.reservedBytes());
            heap.cover(ELEMENT_BYTES);
            heap.cover(ELEMENT_BYTES / 2);
            assertEquals(2 * ELEMENT_BYTES, budget.reservedBytes());
            heap.release();
            assertEquals(0, budget.reservedBytes());
            heap.cover(ELEMENT_BYTES / 2);
            assertEquals(ELEMENT_BYTES, budget.reservedBytes());
        }
        assertEquals(0, budget.reservedBytes());
    }

    @Test
    void overdrawsTheBudgetBesideAClientThatMayBeWaitingForIt() {
        try (HeapAccount client = budget.open(HeapLimit.CLIENTS);
                ElementHeap heap = impatient()) {
            client.resize(2 * ELEMENT_BYTES);
            heap.cover(ELEMENT_BYTES);
            assertEquals(4 * ELEMENT_BYTES, budget.reservedBytes());
        }
    }

    @Test
    void waitsForAnotherElement() throws Exception {
        FutureTask<Long> second = new FutureTask<>(() -> {
            try (ElementHeap heap = new ElementHeap(budget, 600_000)) {
                heap.cover(ELEMENT_BYTES);
                return budget.reservedBytes();
            }
        });
        try (ElementHeap first = impatient()) {
            first.cover(ELEMENT_BYTES);
            new Thread(second).start();
            while (!budget.hasWaiters() && !second.isDone()) {
                Thread.sleep(2);
            }
            assertFalse(second.isDone());
        }
        assertEquals(2 * ELEMENT_BYTES, second.get());
    }

    @Test
    void failsInsteadOfOverdrawingBesideAnElementThatIsNeverReleased() {
        try (ElementHeap first = impatient();
                ElementHeap second = impatient()) {
            first.cover(ELEMENT_BYTES);
            assertThrows(StorageException.class, () -> second.cover(ELEMENT_BYTES));
            assertEquals(2 * ELEMENT_BYTES, budget.reservedBytes());
        }
    }
}
