package io.cairn.platform.threads;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class TaskThreadsTest {
    @Test
    void anInterruptedShutdownStillWaitsForTasksThatOtherTasksStart() {
        TaskThreads threads = new TaskThreads("task");
        Thread closing = Thread.currentThread();
        AtomicBoolean isDone = new AtomicBoolean();
        threads.execute(() -> threads.execute(() -> {
            while (closing.getState() != Thread.State.TIMED_WAITING) {
                LockSupport.parkNanos(1_000_000);
            }
            isDone.set(true);
        }));
        closing.interrupt();
        threads.awaitAll();
        assertTrue(Thread.interrupted(), "the interrupt status is preserved");
        assertTrue(isDone.get());
    }
}
