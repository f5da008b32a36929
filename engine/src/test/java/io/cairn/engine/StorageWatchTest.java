package io.cairn.engine;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.rows.DiskReads;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.platform.Platform;
import io.cairn.platform.files.FsDirectory;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.files.OpenFile;
import io.cairn.platform.threads.Threads;
import io.cairn.testing.peer.Await;
import io.cairn.wal.Subscription;
import io.cairn.wal.SyncPolicy;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what counts as a fault of the storage. {@code ShardFaultsIT} has the faults of a real volume. */
class StorageWatchTest {
    private static final long MINUTE = 60_000;

    private final SimpleCommands commands = new SimpleCommands();
    private final TestClock clock = TestClock.stopped(1_000_000);
    private Engine engine;
    private StorageWatch watch;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        engine = Engine.open(EngineOptions.defaults(directory).withClock(clock), commands);
        Wal.require(engine.wal()).policy(SyncPolicy.NO); // A real sync could be in progress at any time.
        watch = engine.storageWatch();
    }

    @AfterEach
    void close() throws IOException {
        engine.close();
    }

    private CommittableBatch beginWrite() {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        commands.run(batch, clock.wallMillis(), 0, "SET", "key", "value");
        return batch;
    }

    private long faultAfter(long millis) {
        watch.faultMillis();
        clock.advance(millis);
        return watch.faultMillis();
    }

    @Test
    void measuresEachAppendThatDoesNotReturn() {
        List<Long> seen = new ArrayList<>();
        Subscription blocks = Wal.require(engine.wal()).onAppend(() -> seen.add(faultAfter(MINUTE)));
        beginWrite().commit();
        beginWrite().commit();
        blocks.close();
        assertEquals(List.of(MINUTE, MINUTE), seen);
        assertEquals(0, faultAfter(MINUTE));
    }

    @Test
    void anAppendMakesProgressWithEachWrite() throws IOException {
        List<Long> seen = new ArrayList<>();
        try (OpenFile file =
                FsDirectory.open(engine.options().directory().resolve("parts")).create("record")) {
            Subscription writes = Wal.require(engine.wal()).onAppend(() -> {
                faultAfter(MINUTE);
                assertDoesNotThrow(() -> file.write(ByteBuffer.allocate(1), 0));
                seen.add(watch.faultMillis());
            });
            beginWrite().commit();
            writes.close();
        }
        assertEquals(List.of(0L), seen);
    }

    @Test
    void aFlushForWhichWritersWaitMakesProgressWhileItComputesOrWrites() throws IOException {
        DiskStore store = engine.keyspace().diskStore();
        CompletableFuture<Boolean> begun = new CompletableFuture<>();
        CompletableFuture<Boolean> computes = new CompletableFuture<>();
        AtomicBoolean ends = new AtomicBoolean();
        DiskReads.injectFaults(mode -> {
            if (Thread.currentThread().getName().equals("rows-flush")) {
                engine.keyspace().readPool().reads().endBatch(); // The delay must not count as that of a read.
                begun.complete(true);
                computes.join();
                while (!ends.get()) {
                    Thread.onSpinWait();
                }
            }
        });
        try {
            for (int i = 0; store.awaitedFlusher() == null || !begun.isDone(); i++) {
                Await.await("a flush or free space", () -> store.awaitedFlusher() == null || begun.isDone());
                byte[] row = new byte[1 << 20];
                new Random(i).nextBytes(row);
                engine.keyspace().maintain(rows -> rows.put(Family.ROWS, Arrays.copyOf(row, 16), row));
            }
            Await.await("a flush that waits is stalled", () -> faultAfter(MINUTE) >= MINUTE);
            computes.complete(true);
            Await.await("a flush that computes is not", () -> faultAfter(MINUTE) == 0);
        } finally {
            computes.complete(true);
            ends.set(true);
            DiskReads.injectFaults(null);
        }
        engine.keyspace().flush();
        assertTrue(store.flushSteps() > 1 << 20, "the bytes of long rows count as steps");
    }

    @Test
    void measuresTheSyncOfAStateFileUntilItReturns() throws Exception {
        assumeTrue(Platform.CURRENT == Platform.LINUX, "it needs a named pipe");
        Path pipe = engine.options().directory().resolve("state");
        assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
        // Opening a pipe blocks until it has a reader, and a pipe cannot be synced.
        Thread writer = Threads.startDaemon(
                "writer", () -> assertThrows(IOException.class, () -> LocalFiles.write(pipe, new byte[1])));
        while (!watch.calls().isSyncingStateFile()) {
            Thread.sleep(1);
        }
        assertTrue(faultAfter(MINUTE) > MINUTE / 2);
        assertFalse(watch.canLead(StorageWatch.SUCCESSOR_TOLERANCE_MILLIS));
        Files.readAllBytes(pipe);
        writer.join();
        assertEquals(0, faultAfter(MINUTE));
    }

    @Test
    void measuresARefusalUntilItEnds() {
        engine.context().writeError("MISCONF the disk is full");
        assertEquals(MINUTE, faultAfter(MINUTE));
        assertFalse(watch.canLead(2 * MINUTE));
        engine.context().writeError(null);
        assertEquals(0, watch.faultMillis());
        assertTrue(watch.canLead(0));
    }

    @Test
    void stepsDownForABackgroundSyncOnlyIfAFailoverLosesNoWrites() throws IOException {
        watch = new StorageWatch(engine.context(), watch.calls(), () -> true, wal -> true);
        long fault = faultAfter(MINUTE);
        assertTrue(fault > 0);
        assertEquals(0, watch.stepDownMillis(), "it acknowledges writes that no replica has");
        engine.context().committed().require(1);
        assertEquals(fault, watch.stepDownMillis());
        engine.context().committed().require(0);
        Wal.require(engine.wal()).policy(SyncPolicy.ALWAYS);
        faultAfter(MINUTE);
        assertTrue(watch.stepDownMillis() >= MINUTE, "clients wait for the sync");
    }

    @Test
    void ignoresWritersThatWaitForSomethingElse() {
        CommittableBatch script = beginWrite();
        assertEquals(0, faultAfter(MINUTE), "a batch that runs for long");
        script.commit();
        engine.context().exclusively(() -> assertEquals(0, faultAfter(MINUTE), "an exclusive batch"));

        engine.context().admission().pauseCheck(() -> true);
        engine.context().admission().throttleCheck(() -> true);
        engine.context().committed().require(1);
        engine.context().committed().available(false);
        assertEquals(0, faultAfter(MINUTE), "a pause, a throttle and missing replicas");
    }
}
