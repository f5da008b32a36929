package io.cairn.replication.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The ways in which a wait ends. */
class BriefWaitTest {
    private final AtomicInteger checks = new AtomicInteger();

    @Test
    void endsWhenTheWorkIsDone() throws InterruptedException {
        BriefWait wait = new BriefWait(Long.MAX_VALUE);
        AtomicBoolean isPending = new AtomicBoolean(true);
        Thread loop = new Thread(() -> wait.await(isPending::get));
        loop.start();
        while (loop.isAlive() && loop.getState() != Thread.State.TIMED_WAITING) {
            Thread.sleep(1);
        }
        assertEquals(Thread.State.TIMED_WAITING, loop.getState());
        isPending.set(false);
        wait.endRound();
        loop.join();
        assertFalse(loop.isAlive());
    }

    @Test
    void endsAfterTwoRoundsOfAThreadThatIsNeverDone() {
        BriefWait wait = new BriefWait(Long.MAX_VALUE);
        wait.await(() -> {
            wait.endRound();
            return checks.incrementAndGet() > 0;
        });
        assertEquals(2, checks.get());
    }

    @Test
    void stalledThreadIsAwaitedOnlyOnceUntilItEndsARound() {
        BriefWait wait = new BriefWait(1);
        wait.await(() -> checks.incrementAndGet() > 0);
        wait.await(() -> checks.incrementAndGet() > 0);
        assertEquals(1, checks.get());
        wait.endRound();
        wait.await(() -> checks.incrementAndGet() > 0);
        assertEquals(2, checks.get());
    }
}
