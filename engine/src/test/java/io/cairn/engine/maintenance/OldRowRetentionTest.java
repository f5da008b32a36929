package io.cairn.engine.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.hint.KeyCounts;
import io.cairn.engine.keyspace.hint.OldRow;
import io.cairn.engine.keyspace.hint.OldRowLog;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Old rows never cost the WAL its disk space. */
class OldRowRetentionTest {
    @Test
    void deletesTheOldRowsInsteadOfTheWal(@TempDir Path directory) throws IOException {
        SimpleCommands commands = new SimpleCommands();
        EngineOptions options = new EngineOptions(
                directory,
                false,
                true,
                16,
                WalOptions.defaults().withSegmentBytes(50_000),
                RocksOptions.small(),
                1 << 20,
                0,
                TestClock.following(() -> 1),
                EngineOptions::randomId,
                Limits.DEFAULT);
        try (Engine engine = Engine.open(options, commands)) {
            OldRowLog rows = engine.keyspace().hints().oldRows();
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            for (int i = 0; i < 300; i++) {
                long base = engine.offset();
                commands.run(batch, 1, 0, "SET", "k", "v".repeat(1000));
                batch.commit();
                rows.record(
                        base,
                        List.of(new OldRow(0, 0, new byte[] {'k'}, ByteBuffer.allocate(8000))),
                        () -> new KeyCounts(base, 1, 0));
            }
            engine.keyspace().flush();
            FreeSpace space = new FreeSpace(engine.context(), options, () -> (10L << 20) - rows.bytes());
            WalRetentionTask retention = new WalRetentionTask(null, engine.context(), options, space);

            space.minFreeBytes(8 << 20);
            assertTrue(space.missingBytes() > 0);
            retention.runOnce();
            assertEquals(0, rows.bytes());
            assertEquals(0, engine.wal().start());

            space.minFreeBytes(10 << 20);
            retention.runOnce();
            assertTrue(engine.wal().start() > 0, "the WAL could have been deleted");
        }
    }
}
