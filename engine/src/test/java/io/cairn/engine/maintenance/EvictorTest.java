package io.cairn.engine.maintenance;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommandBatch;
import io.cairn.engine.recovery.SnapshotSource;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class EvictorTest {
    private static final long NOW = 1_000_000;

    private final SimpleCommands commands = new SimpleCommands();

    @TempDir
    private Path directory;

    private static void relieve(Engine engine, CommandBatch batch) {
        batch.begin(NOW);
        engine.evictor().relieve(batch);
        batch.commit();
    }

    /** A lower limit counts at once, whether anybody writes or not. */
    @Test
    void janitorEvictsWithoutClientWrites() throws IOException {
        EngineOptions options = EngineOptions.defaults(directory).inMemory(false);
        try (Engine engine = Engine.open(options, commands, SnapshotSource.NONE)) {
            CommandBatch batch = new CommandBatch(engine.context(), true);
            for (int i = 0; i < 5000; i++) {
                commands.run(batch, NOW, 0, "SET", "key" + i, "v".repeat(100));
                batch.commit();
            }
            engine.evictor().settings(new Evictor.Settings(100_000, Evictor.Order.LAST_USED, false, 5, false));
            assertTrue(engine.evictor().isExceeded());
            for (int round = 0; round < 1000 && engine.evictor().isExceeded(); round++) {
                engine.janitor().tick();
            }
            assertFalse(engine.evictor().isExceeded());
            assertTrue(engine.keyspace().state().keys(0) > 100, "no more goes than has to");
        }
    }

    @ParameterizedTest
    @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void refusesOnlyWhenNoKeyIsLeftNotWhenTheLastIsInUse(Evictor.Order order) throws IOException {
        EngineOptions options = EngineOptions.defaults(directory).inMemory(false);
        try (Engine engine = Engine.open(options, commands, SnapshotSource.NONE)) {
            CommandBatch batch = new CommandBatch(engine.context(), true);
            CommandBatch other = new CommandBatch(engine.context(), true);
            commands.run(batch, NOW, 0, "SET", "goes", "v", "PXAT", "9000000");
            batch.commit();
            commands.run(batch, NOW, 0, "SET", "stays", "v");
            batch.commit();
            engine.evictor().settings(new Evictor.Settings(1, order, true, 5, false));

            other.begin(NOW);
            assertTrue(other.tryLock(0, "goes".getBytes(US_ASCII)));
            relieve(engine, batch);
            assertEquals(0, engine.evictor().evicted());
            assertFalse(engine.evictor().isRefusing());
            other.commit();

            relieve(engine, batch);
            assertEquals(1, engine.evictor().evicted());
            relieve(engine, batch);
            assertTrue(engine.evictor().isRefusing());
        }
    }
}
