package io.cairn.platform.threads;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ElasticPoolTest {
    private final BlockingQueue<String> started = new LinkedBlockingQueue<>();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    private void block() {
        started.add(Thread.currentThread().getName());
        released.join();
    }

    @Test
    void growsUpToTheCurrentLimit() throws InterruptedException {
        try (ElasticPool<Runnable> pool = new ElasticPool<>("test", 0, () -> Runnable::run)) {
            try {
                pool.add(this::block, 1);
                assertEquals("test-1", started.take());
                pool.add(this::block, 1);
                assertEquals(1, pool.waiting());

                Runnable last = this::block;
                pool.add(last, 2);
                assertEquals("test-2", started.take());
                assertEquals(List.of(last), pool.drain());
            } finally {
                released.complete(true);
            }
        }
    }

    @Test
    void keepsItsThreadAfterAFailure() throws InterruptedException {
        released.complete(true);
        try (ElasticPool<Runnable> pool = new ElasticPool<>("test", 0, () -> Runnable::run)) {
            pool.add(
                    () -> {
                        throw new StackOverflowError();
                    },
                    1);
            pool.add(this::block, 1);
            assertEquals("test-1", started.take());
        }
    }

    @Test
    void canBeClosedByItsOwnTask() {
        ElasticPool<Runnable> pool = new ElasticPool<>("test", 0, () -> Runnable::run);
        pool.add(
                () -> {
                    pool.close();
                    released.complete(true);
                },
                1);
        released.join();
        pool.add(this::block, 1);
        assertEquals(List.of(), pool.drain());
    }

    @Test
    void keepsATaskWhoseRunnerCannotBeCreated() {
        AtomicInteger attempts = new AtomicInteger();
        try (ElasticPool<Runnable> failing = new ElasticPool<>("test", 0, () -> {
            if (attempts.getAndIncrement() == 0) {
                throw new OutOfMemoryError("simulated");
            }
            return Runnable::run;
        })) {
            CompletableFuture<Integer> ran = new CompletableFuture<>();
            failing.add(() -> ran.complete(attempts.get()), 1);
            assertEquals(2, ran.join());
        }
    }
}
