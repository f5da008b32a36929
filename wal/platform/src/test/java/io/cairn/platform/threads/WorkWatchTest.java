package io.cairn.platform.threads;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The test's thread does the work, and the times are given, so that no assertion depends on the machine's speed. */
class WorkWatchTest {
    private final List<Thread> awaited = new ArrayList<>();
    private final List<Thread> started = new ArrayList<>();
    private final ReentrantLock first = new ReentrantLock();
    private final ReentrantLock second = new ReentrantLock();
    private WorkWatch watch = new WorkWatch(() -> awaited);
    private long nowNanos;

    @AfterEach
    void stopThreads() {
        started.forEach(Thread::interrupt);
        started.forEach(Threads::join);
    }

    private boolean sampleAfter(long elapsedMillis, long cpuMillis) {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long untilNanos = threads.getCurrentThreadCpuTime() + TimeUnit.MILLISECONDS.toNanos(cpuMillis);
        while (threads.getCurrentThreadCpuTime() < untilNanos) {
            Thread.onSpinWait();
        }
        nowNanos += TimeUnit.MILLISECONDS.toNanos(elapsedMillis);
        return watch.isWorking(nowNanos);
    }

    /** Starts two threads, each of which takes one lock. The first, which is awaited, then needs that of the second. */
    private void startChain(ReentrantLock neededBySecond) throws InterruptedException {
        Phaser locked = new Phaser(2);
        awaited.add(start(first, locked, second));
        start(second, locked, neededBySecond);
        while (!second.hasQueuedThreads()
                || !neededBySecond.hasQueuedThreads()
                || started.stream().anyMatch(thread -> thread.getState() != Thread.State.WAITING)) {
            Thread.sleep(1);
        }
    }

    private Thread start(ReentrantLock held, Phaser locked, ReentrantLock needed) {
        Thread thread = Threads.startDaemon("waiter", () -> {
            held.lock();
            try {
                locked.arriveAndAwaitAdvance();
                needed.lockInterruptibly();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt(); // The test has ended.
            } finally {
                held.unlock();
            }
        });
        started.add(thread);
        return thread;
    }

    @Test
    void aThreadWorksWhileItUsesCpuTime() {
        awaited.add(Thread.currentThread());
        assertFalse(sampleAfter(100, 10), "the first sample");
        assertTrue(sampleAfter(100, 10));
        assertTrue(sampleAfter(1, 0), "too early for another sample");
        assertTrue(sampleAfter(1_000_000, 1), "the machine is overloaded");
    }

    @Test
    @Timeout(180)
    void aSystemCallThatDoesNotReturnIsNoWork() throws IOException, InterruptedException {
        Pipe pipe = Pipe.open();
        try (Pipe.SourceChannel source = pipe.source();
                Pipe.SinkChannel sink = pipe.sink()) {
            Thread reader = Threads.startDaemon("reader", new FutureTask<>(() -> source.read(ByteBuffer.allocate(1))));
            awaited.add(reader);
            for (int idleSamples = 0; idleSamples < 20; ) { // The thread works until it has entered the call.
                idleSamples = sampleAfter(100, 0) ? 0 : idleSamples + 1;
                Thread.sleep(1);
            }
            sink.write(ByteBuffer.allocate(1));
            reader.join();
        }
    }

    @Test
    void followsTheOwnersOfLocks() throws InterruptedException {
        ReentrantLock third = new ReentrantLock();
        third.lock();
        try {
            startChain(third);
            sampleAfter(100, 0);
            assertTrue(sampleAfter(100, 10));
        } finally {
            third.unlock();
        }
    }

    @Test
    void theWorkOfOtherThreadsHidesNoDeadlock() throws InterruptedException {
        startChain(first);
        sampleAfter(100, 0);
        assertFalse(sampleAfter(100, 10));
    }

    @Test
    void anEndlessLoopIsNoWorkAndEachWaitHasItsOwnLimit() throws InterruptedException {
        watch = new WorkWatch(() -> awaited, TimeUnit.MILLISECONDS.toNanos(300));
        awaited.add(Thread.currentThread());
        sampleAfter(100, 0);
        assertFalse(sampleAfter(400, 301));

        awaited.clear();
        startChain(first);
        sampleAfter(100, 0);
        awaited.add(Thread.currentThread());
        sampleAfter(100, 0);
        assertFalse(sampleAfter(100, 10), "the same wait has depended on another thread meanwhile");

        awaited.clear();
        assertFalse(sampleAfter(100, 10));
        awaited.add(Thread.currentThread());
        sampleAfter(100, 0);
        assertTrue(sampleAfter(100, 10));
    }
}
