package io.cairn.server.cluster.service;

import static io.cairn.testing.peer.Await.await;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class RoleThreadTest {
    private final RoleThread role = new RoleThread();

    @Test
    void closingDuringTheLoadDiscardsTheWaitingTasks() {
        AtomicBoolean hasRun = new AtomicBoolean();
        role.suspend();
        role.run(() -> hasRun.set(true));
        role.close(true);
        assertFalse(hasRun.get());
    }

    /** A role change writes to the WAL, whose file an interrupt would close. */
    @Test
    void closingDoesNotInterruptTheTaskInProgress() throws Exception {
        CompletableFuture<Void> started = new CompletableFuture<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        CompletableFuture<Boolean> isInterrupted = new CompletableFuture<>();
        role.run(() -> {
            started.complete(null);
            released.join();
            isInterrupted.complete(Thread.interrupted());
        });
        started.join();
        Thread closing = new Thread(() -> role.close(true));
        closing.start();
        await("the shutdown waits for the task", () -> closing.getState() == Thread.State.TIMED_WAITING);
        released.complete(null);
        closing.join();
        assertFalse(isInterrupted.get());
    }
}
