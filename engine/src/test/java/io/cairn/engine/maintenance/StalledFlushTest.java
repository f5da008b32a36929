package io.cairn.engine.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** While a flush stalls, background deletions stop at a full memtable, beyond which their rows would fill the heap. */
final class StalledFlushTest {
    private static final int KEYS = 800;
    private static final String NAME = "n".repeat(32_000);

    /** Two memtables, each of which one step has exceeded. The names alone take twice as much. */
    private static final long MAX_BUFFERED_BYTES = 12 << 20;

    private final AtomicLong clock = new AtomicLong(1_000_000);
    private final SimpleCommands commands = new SimpleCommands();
    private final CompletableFuture<Void> flushResumes = new CompletableFuture<>();
    private Engine engine;
    private CommittableBatch batch;
    private DiskStore store;

    @BeforeEach
    void loadAndStall(@TempDir Path directory) throws IOException {
        EngineOptions usual = EngineOptions.defaults(directory);
        EngineOptions options = new EngineOptions(
                directory,
                false,
                true,
                1,
                usual.wal(),
                RocksOptions.small(),
                usual.replayBytesMax(),
                0,
                TestClock.following(clock::get),
                usual.newId(),
                usual.limits());
        engine = Engine.open(options, commands);
        batch = new CommittableBatch(engine.context(), true);
        for (int i = 0; i < KEYS; i++) {
            commands.run(batch, clock.get(), 0, "SET", i + NAME, "v", "PXAT", "2000000");
            batch.commit();
        }
        store = engine.keyspace().diskStore();
        store.flush();
        store.beforeFlush(flushResumes::join);
    }

    @AfterEach
    void close() throws IOException {
        flushResumes.complete(null);
        engine.close();
    }

    @Test
    void expiryWaits() {
        clock.set(3_000_000);
        assertWaitsAndThenFinishes(new Expirer(engine.context())::runOnce);
        assertEquals(0, engine.keyspace().state().keys(0));
    }

    @Test
    void theCollectionOfAFlushedDatabaseWaits() {
        commands.run(batch, clock.get(), 0, "FLUSHALL");
        batch.commit();
        assertWaitsAndThenFinishes(new Collector(engine.context())::runOnce);
    }

    private void assertWaitsAndThenFinishes(BooleanSupplier step) {
        for (int i = 0; i < 200 && step.getAsBoolean(); i++) {
            long bytes = store.memoryStats().getOrDefault("memtable_bytes", 0L);
            assertTrue(bytes < MAX_BUFFERED_BYTES, bytes + " bytes wait for the flush");
        }
        flushResumes.complete(null);
        while (step.getAsBoolean()) {
            // Repeat until nothing is left.
        }
        try (RowCursor expiries = store.cursor(Family.EXPIRES, new byte[0], null, ReadMode.DISK)) {
            expiries.seekToFirst();
            assertFalse(expiries.valid());
        }
    }
}
