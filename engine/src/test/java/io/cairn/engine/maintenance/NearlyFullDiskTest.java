package io.cairn.engine.maintenance;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.rows.StorageException;
import io.cairn.wal.Pin;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the janitor when free space is below {@code min-free-disk-bytes}, which is set higher than any disk's size. */
class NearlyFullDiskTest {
    private static final long MORE_THAN_ANY_DISK_HAS = 1L << 50;

    private final AtomicLong clock = new AtomicLong(1_000_000);
    private final SimpleCommands commands = new SimpleCommands();
    private volatile boolean failing;

    @TempDir
    private Path directory;

    private Engine open() throws IOException {
        EngineOptions usual = EngineOptions.defaults(directory);
        return Engine.open(
                new EngineOptions(
                        directory,
                        false,
                        true,
                        1,
                        usual.wal().withSegmentBytes(4096),
                        usual.rocks(),
                        usual.replayBytesMax(),
                        0,
                        TestClock.following(clock::get),
                        usual.newId(),
                        usual.limits()),
                commands,
                step -> {
                    if (step == Step.BEFORE_ROWS && failing) {
                        throw new StorageException("Disk quota exceeded");
                    }
                });
    }

    private void run(CommittableBatch batch, String... words) {
        commands.run(batch, clock.get(), 0, words);
        batch.commit();
    }

    @Test
    void lowDiskSpaceTrimsWalUpToTheOldestPin() throws IOException {
        try (Engine engine = open()) {
            Wal wal = Wal.require(engine.wal());
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            for (int i = 0; i < 40; i++) {
                run(batch, "SET", "key" + i, "v".repeat(1000));
            }
            wal.sync();
            engine.janitor().tick();
            assertEquals(0, wal.start(), "retention keeps it");

            long needed = wal.end() / 2;
            Pin replica = wal.pin(needed);
            engine.janitor().freeSpace().minFreeBytes(MORE_THAN_ANY_DISK_HAS);
            engine.janitor().tick();
            assertTrue(wal.start() > 0 && wal.start() <= needed, "start " + wal.start());
            replica.close();
            engine.janitor().tick();
            assertTrue(wal.start() > needed, "start " + wal.start());
            assertEquals(40, engine.keyspace().state().keys(0));
        }
    }

    @Test
    void keysExpireAndWritesResumeAutomatically() throws IOException {
        try (Engine engine = open()) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            run(batch, "SET", "key", "v", "PXAT", "1000100");
            engine.janitor().freeSpace().minFreeBytes(MORE_THAN_ANY_DISK_HAS);
            engine.janitor().tick();
            assertNotNull(engine.context().writeError());
            assertNull(engine.context().failure());
            clock.set(1_000_200);
            engine.janitor().tick();
            assertEquals(1, engine.janitor().expiry().expiredKeys());
            engine.janitor().freeSpace().minFreeBytes(0);
            engine.janitor().tick();
            assertNull(engine.context().writeError());
        }
    }

    @Test
    void compactsAlthoughWritesNeverPause() throws IOException {
        try (Engine engine = open()) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            run(batch, "SET", "key", "v");
            engine.keyspace().flush();
            FreeSpace space = new FreeSpace(engine.context(), engine.options(), () -> 0);
            space.minFreeBytes(1);
            for (int i = 0; i < 10_000 && engine.keyspace().store().stats().get("compaction_written_bytes") == 0; i++) {
                batch.begin(clock.get());
                batch.logOutOfBand("PING".getBytes(US_ASCII));
                batch.commit();
                space.check();
                LockSupport.parkNanos(10_000_000);
            }
            assertTrue(engine.keyspace().store().stats().get("compaction_written_bytes") > 0);
        }
    }

    @Test
    void errorReportsCurrentAndRequiredFreeSpace() throws IOException {
        AtomicLong usable = new AtomicLong(30L << 20);
        try (Engine engine = open()) {
            FreeSpace space = new FreeSpace(engine.context(), engine.options(), usable::get);
            space.minFreeBytes(40L << 20);
            for (long left : new long[] {30, 7, 44}) {
                usable.set(left << 20);
                space.check();
                String error = String.valueOf(engine.context().writeError());
                assertTrue(error.contains(" " + left + " MB are left") && error.contains(" 45 MB are needed"), error);
            }
            usable.set(45L << 20);
            space.check();
            assertNull(engine.context().writeError());
        }
    }

    /** Or a quota that old log has filled would never have room for rows again. */
    @Test
    void oldWalIsDeletedWhileTheRowStoreIsUnwritable() throws IOException {
        try (Engine engine = open()) {
            Wal wal = Wal.require(engine.wal());
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            for (int i = 0; i < 20; i++) {
                run(batch, "SET", "key" + i, "v".repeat(1000));
            }
            engine.keyspace().flush();
            wal.sync();
            failing = true;
            assertThrows(StorageException.class, () -> run(batch, "SET", "key", "v"));
            assertNotNull(engine.context().failure());
            wal.retention(4096, 0);
            engine.janitor().tick();
            assertTrue(wal.start() > 0);
            failing = false;
            assertTrue(engine.renew());
            assertEquals(21, engine.keyspace().state().keys(0));
        }
    }
}
