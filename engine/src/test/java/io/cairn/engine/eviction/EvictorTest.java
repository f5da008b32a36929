package io.cairn.engine.eviction;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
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

    private static void relieve(Engine engine, CommittableBatch batch) {
        batch.begin(NOW);
        engine.evictor().relieve(batch);
        batch.commit();
    }

    /** A lower limit counts at once, whether anybody writes or not. */
    @Test
    void janitorEvictsWithoutClientWrites() throws IOException {
        EngineOptions options = EngineOptions.defaults(directory).inMemory(false);
        try (Engine engine = Engine.open(options, commands)) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            for (int i = 0; i < 5000; i++) {
                commands.run(batch, NOW, 0, "SET", "key" + i, "v".repeat(100));
                batch.commit();
            }
            engine.eviction().settings(new Eviction.Settings(100_000, Eviction.Order.LAST_USED, false, 5, false));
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
    void refusesOnlyWhenNoKeyIsLeftNotWhenTheLastIsInUse(Eviction.Order order) throws IOException {
        EngineOptions options = EngineOptions.defaults(directory).inMemory(false);
        try (Engine engine = Engine.open(options, commands)) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            CommittableBatch other = new CommittableBatch(engine.context(), true);
            commands.run(batch, NOW, 0, "SET", "goes", "v", "PXAT", "9000000");
            batch.commit();
            commands.run(batch, NOW, 0, "SET", "stays", "v");
            batch.commit();
            engine.eviction().settings(new Eviction.Settings(1, order, true, 5, false));

            other.begin(NOW);
            assertTrue(other.tryLock(0, "goes".getBytes(US_ASCII)));
            relieve(engine, batch);
            assertEquals(0, engine.eviction().evicted());
            assertFalse(engine.evictor().isRefusing());
            other.commit();

            relieve(engine, batch);
            assertEquals(1, engine.eviction().evicted());
            relieve(engine, batch);
            assertTrue(engine.evictor().isRefusing());
        }
    }
}
