package io.cairn.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.Discarded;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.KeyFilterState;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A rollback brings back keys that the key filter of the later state no longer has. */
class KeyFilterRollbackTest {
    @TempDir
    Path path;

    private final SimpleCommands commands = new SimpleCommands();

    @Test
    void hasTheKeysOfTheRollbackPointAndOfTheReplayedWal() throws IOException, InterruptedException {
        long common;
        try (Engine engine = open()) {
            run(engine, "SET", "kept", "1");
            engine.follow();
            EarlierRows.keep(engine);
            engine.promote();
            run(engine, "SET", "replayed", "1");
            common = engine.offset();
            run(engine, "DEL", "kept");
            run(engine, "DEL", "replayed");
            run(engine, "SET", "lost", "1");
            engine.keyspace().store().flush();
        }
        try (Engine engine = open()) {
            assertEquals(List.of("lost"), passingKeys(engine));
            engine.follow();
            assertTrue(engine.rewind(common, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            assertEquals(List.of("kept", "replayed"), passingKeys(engine));
        }
    }

    private Engine open() throws IOException {
        EngineOptions options = new EngineOptions(
                path,
                false,
                true,
                16,
                WalOptions.defaults(),
                RocksOptions.small().withRowCacheBytes(16 << 20),
                1 << 20,
                0,
                TestClock.stopped(1_000_000),
                EngineOptions::randomId,
                Limits.DEFAULT);
        return Engine.open(options, commands, StepObserver.NONE);
    }

    private void run(Engine engine, String... words) {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        commands.run(batch, 1_000_000, 0, words);
        batch.commit();
    }

    private static List<String> passingKeys(Engine engine) throws InterruptedException {
        RocksRowStore store = (RocksRowStore) engine.keyspace().store();
        engine.keyspace().refillCaches(engine.context().phases()::priorities);
        store.flush();
        while (store.keyFilterState() == KeyFilterState.BUILDING) {
            Thread.sleep(1);
        }
        int namespace = engine.keyspace().state().namespace(0);
        return Stream.of("kept", "replayed", "lost")
                .filter(key -> !store.provesAbsent(namespace, key.getBytes(US_ASCII)))
                .toList();
    }
}
