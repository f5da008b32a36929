package io.cairn.engine.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.RowStore;
import io.cairn.engine.task.Task;
import io.cairn.platform.threads.TaskScheduler;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.EnumMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that time-critical maintenance never waits for long-running work. */
class JanitorTest {
    private static final long MORE_THAN_ANY_DISK_HAS = 1L << 50;

    private final AtomicLong clock = new AtomicLong(1_000_000);
    private final SimpleCommands commands = new SimpleCommands();
    private final Map<Step, Gate> gates = new EnumMap<>(Step.class);

    @TempDir
    private Path directory;

    /** Holds up the thread that comes to a step. */
    private static final class Gate {
        final CountDownLatch reached = new CountDownLatch(1);
        final CountDownLatch open = new CountDownLatch(1);

        void hold() {
            reached.countDown();
            try {
                open.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private Gate close(Step step) {
        return gates.computeIfAbsent(step, each -> new Gate());
    }

    @AfterEach
    void openGates() {
        gates.values().forEach(gate -> gate.open.countDown());
    }

    private Engine open(long replayBytesMax) throws IOException {
        EngineOptions usual = EngineOptions.defaults(directory);
        EngineOptions options = new EngineOptions(
                directory,
                false,
                true,
                1,
                usual.wal().withSegmentBytes(4096),
                usual.rocks(),
                replayBytesMax,
                0,
                TestClock.following(clock::get),
                usual.newId(),
                usual.limits());
        StepObserver steps = step -> {
            Gate gate = gates.get(step);
            if (gate != null) {
                gate.hold();
            }
        };
        return Engine.open(options, commands, steps);
    }

    private void run(Engine engine, String... words) {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        commands.run(batch, clock.get(), 0, words);
        batch.commit();
    }

    private static void await(Gate gate) throws InterruptedException {
        assertTrue(gate.reached.await(180, TimeUnit.SECONDS));
    }

    @Test
    void reclaimsTheSpaceOfExpiredKeysWithoutFurtherWrites() throws IOException {
        try (Engine engine = open(1L << 30)) {
            Random random = new Random(1);
            for (int i = 0; i < 100; i++) {
                byte[] noise = new byte[30_000];
                random.nextBytes(noise);
                String value = Base64.getEncoder().encodeToString(noise);
                run(engine, "SET", "k" + i, value, "PXAT", Long.toString(clock.get() + 100));
            }
            RowStore store = engine.context().keyspace().store();
            store.flush();
            assertTrue(store.stats().get("sst_bytes") > 3_000_000);
            for (int second = 0; second < 12; second++) {
                clock.addAndGet(1000);
                engine.janitor().tick();
            }
            assertTrue(store.stats().get("sst_bytes") < 100_000, store.stats().get("sst_bytes") + " bytes");
        }
    }

    private void assertKeysExpireAndFreeSpaceIsWatched(Engine engine) {
        TaskScheduler scheduler = engine.context().scheduler();
        long before = engine.janitor().expiry().expiredKeys();
        run(engine, "SET", "due", "v", "PXAT", Long.toString(clock.get() + 100));
        clock.addAndGet(200);
        scheduler.awaitIdle("janitor");
        assertEquals(before + 1, engine.janitor().expiry().expiredKeys());
        engine.janitor().freeSpace().minFreeBytes(MORE_THAN_ANY_DISK_HAS);
        scheduler.runRound("free-space");
        assertNotNull(engine.context().writeError());
        engine.janitor().freeSpace().minFreeBytes(0);
        scheduler.runRound("free-space");
        assertNull(engine.context().writeError());
    }

    @Test
    void expiryRetentionAndFreeSpaceDoNotWaitForGarbage() throws Exception {
        Gate garbage = close(Step.BEFORE_COLLECT);
        try (Engine engine = open(1)) {
            Wal wal = Wal.require(engine.wal());
            wal.retention(8192, 0);
            run(engine, "SET", "large", "v".repeat(200_000));
            run(engine, "DEL", "large");
            engine.start();
            await(garbage);
            long start = wal.start();
            for (int i = 0; i < 20; i++) {
                run(engine, "SET", "key" + i, "v".repeat(1000));
            }
            wal.sync();
            engine.context().scheduler().awaitIdle("wal-retention");
            assertTrue(wal.start() > start);
            assertKeysExpireAndFreeSpaceIsWatched(engine);
            assertEquals(0, engine.janitor().collector().collected());
            openGates();
            engine.context().scheduler().awaitIdle();
            assertEquals(1, engine.janitor().collector().collected());
        } finally {
            openGates();
        }
    }

    @Test
    void expiryAndFreeSpaceDoNotWaitForAFlush() throws Exception {
        Gate flush = close(Step.BEFORE_FLUSH);
        try (Engine engine = open(1)) {
            run(engine, "SET", "key", "v");
            engine.start();
            await(flush);
            assertKeysExpireAndFreeSpaceIsWatched(engine);
            openGates();
        } finally {
            openGates();
        }
    }

    @Test
    void roundsContinueAfterAnError() throws Exception {
        try (Engine engine = open(1)) {
            CountDownLatch begun = new CountDownLatch(3);
            Task rounds = new Task("test-rounds", () -> 0, engine.context(), () -> {
                begun.countDown();
                throw new StackOverflowError("of a test");
            });
            rounds.thread.start();
            assertTrue(begun.await(180, TimeUnit.SECONDS));
            rounds.thread.stop();
            rounds.thread.join();
        }
    }

    @Test
    void writeWakesAnIdleTask() throws Exception {
        try (Engine engine = open(1)) {
            Semaphore begun = new Semaphore(0);
            Task rounds = new Task("test-rounds", () -> TimeUnit.DAYS.toMillis(1), engine.context(), () -> {
                begun.release();
                return false;
            });
            rounds.thread.start();
            assertTrue(begun.tryAcquire(180, TimeUnit.SECONDS));
            run(engine, "SET", "key", "v");
            rounds.wakeIfWritten();
            assertTrue(begun.tryAcquire(180, TimeUnit.SECONDS));
            rounds.thread.stop();
            rounds.thread.join();
        }
    }
}
