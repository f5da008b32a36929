package io.cairn.replication.primary;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.replication.peer.ReplicationSettings;
import io.cairn.wal.Pin;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests for how long the checkpoint of an interrupted full resync is retained, and why it is released. */
class SharedCheckpointsTest {
    private static final String TOKEN = "token";
    private static final long RETENTION_MILLIS = 60_000;
    private static final int LOG_BYTES_MAX = 10_000;
    private static final ReplicationSettings SETTINGS = new ReplicationSettings(
            1,
            null,
            null,
            null,
            60_000,
            10_000,
            true,
            LOG_BYTES_MAX,
            16,
            null,
            false,
            0,
            RETENTION_MILLIS,
            false,
            60_000,
            false,
            true);

    private final SimpleCommands commands = new SimpleCommands();
    private final AtomicLong clock = new AtomicLong(1_000_000);

    @TempDir
    private Path directory;

    private Engine engine;
    private SharedCheckpoints checkpoints;

    private Checkpoint interrupt(EngineOptions options) throws IOException {
        engine = Engine.open(options.withClock(TestClock.following(clock::get)), commands);
        checkpoints = new SharedCheckpoints(engine, () -> SETTINGS, Runnable::run);
        SharedCheckpoints.Lease lease = checkpoints.acquire("replica", TOKEN);
        lease.suspend();
        lease.close(); // has no effect any more
        return lease.checkpoint();
    }

    private Checkpoint interrupt() throws IOException {
        return interrupt(EngineOptions.defaults(directory));
    }

    @AfterEach
    void close() throws IOException {
        checkpoints.close();
        engine.close();
    }

    private void write(int bytes) {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        commands.run(batch, clock.get(), 0, "SET", "key", "v".repeat(bytes));
        batch.commit();
    }

    private void assertReleased(Resync.Reason reason) {
        checkpoints.tick();
        assertEquals(0, checkpoints.retained());
        assertEquals(List.of(), Wal.require(engine.wal()).pins());
        assertFalse(Files.exists(directory.resolve("checkpoints/checkpoint-1")));
        assertNull(checkpoints.resume("replica", TOKEN));
        assertEquals(reason, checkpoints.reasonNotResumed(TOKEN));
    }

    @Test
    void retainsCheckpointAndWalUntilTheTimeAfterTheLastInterruptionIsOver() throws IOException {
        Checkpoint checkpoint = interrupt();
        for (int i = 0; i < 2; i++) {
            write(100);
            clock.addAndGet(RETENTION_MILLIS - 1);
            checkpoints.tick();
            assertEquals(0, Pin.lastReplica(Wal.require(engine.wal()).pins()));
            assertTrue(Files.exists(directory.resolve("checkpoints/checkpoint-1")));
            SharedCheckpoints.Lease resumed = checkpoints.resume("replica", TOKEN);
            assertSame(checkpoint, resumed.checkpoint());
            resumed.suspend();
        }
        clock.addAndGet(RETENTION_MILLIS);
        assertReleased(Resync.Reason.RESUME_EXPIRED);
    }

    @Test
    void releasesThemAtTheWalLimit() throws IOException {
        interrupt();
        write(LOG_BYTES_MAX);
        assertReleased(Resync.Reason.RESUME_WAL_LIMIT);
    }

    @Test
    void releasesThemWhenDiskSpaceIsLow() throws IOException {
        interrupt();
        engine.janitor().freeSpace().minFreeBytes(1L << 60);
        assertReleased(Resync.Reason.RESUME_DISK_SPACE);
    }

    @Test
    void releasesThemWhenTheReplicationIdChanges() throws IOException {
        interrupt();
        engine.renewIdentity();
        assertReleased(Resync.Reason.RESUME_HISTORY_CHANGED);
    }

    @Test
    void releasesThemWhenTheReplicaReconnectsWithoutResuming() throws IOException {
        interrupt();
        checkpoints.forget("another replica");
        assertEquals(1, checkpoints.retained());
        checkpoints.forget("replica");
        assertReleased(Resync.Reason.RESUME_UNKNOWN);
    }

    @Test
    void releasesTheOldestOfTooManyCheckpoints() throws IOException {
        interrupt();
        for (int i = 0; i < SharedCheckpoints.RETAINED_MAX; i++) {
            checkpoints.acquire("replica" + i, TOKEN + i).suspend();
        }
        assertEquals(
                SharedCheckpoints.RETAINED_MAX, Wal.require(engine.wal()).pins().size());
        assertNull(checkpoints.resume("replica", TOKEN));
        assertEquals(Resync.Reason.RESUME_EXPIRED, checkpoints.reasonNotResumed(TOKEN));
        assertNotNull(checkpoints.resume("replica0", TOKEN + 0));
    }

    @Test
    void retainsNothingInMemoryMode() throws IOException {
        interrupt(EngineOptions.defaults(directory).inMemory(true));
        assertReleased(Resync.Reason.RESUME_EXPIRED);
    }

    @Test
    void sharesOnlyACheckpointThatIsBeingSent() throws IOException {
        Checkpoint retained = interrupt();
        Checkpoint sent = checkpoints.acquire("second", null).checkpoint();
        assertNotSame(retained, sent);
        assertSame(sent, checkpoints.acquire("third", null).checkpoint());
    }

    @Test
    void takesOverFromAConnectionThatStillSeemsOpen() throws IOException {
        interrupt();
        SharedCheckpoints.Lease stale = checkpoints.resume("replica", TOKEN);
        SharedCheckpoints.Lease current = checkpoints.resume("replica", TOKEN);
        stale.suspend();
        assertEquals(0, checkpoints.retained());
        assertEquals(1, Wal.require(engine.wal()).pins().size());
        current.close();
        assertEquals(List.of(), Wal.require(engine.wal()).pins());
    }
}
