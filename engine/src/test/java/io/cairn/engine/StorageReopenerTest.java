package io.cairn.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.recovery.SnapshotSource;
import io.cairn.engine.rows.OutcomeUnknownException;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.string.Strings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that writes resume after a storage failure has stopped them. */
class StorageReopenerTest {
    private static final long NOW = 1_000_000;

    private final SimpleCommands commands = new SimpleCommands();

    @TempDir
    private Path directory;

    private EngineOptions options(boolean memory) {
        EngineOptions disk = EngineOptions.defaults(directory);
        return memory ? disk.inMemory(true) : disk;
    }

    private void run(Engine engine, int db, String... words) {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        commands.run(batch, NOW, db, words);
        batch.commit();
    }

    /** Keys of two databases, as "db:key" to value. */
    private static Map<String, String> contents(Engine engine) {
        Map<String, String> all = new TreeMap<>();
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        batch.begin(NOW);
        for (int db = 0; db < 2; db++) {
            for (String key : new String[] {"flushed", "logged", "unknown", "refused", "accepted"}) {
                byte[] row = batch.read(db, key.getBytes(US_ASCII));
                if (row != null) {
                    all.put(db + ":" + key, new String(Strings.value(batch, row), US_ASCII));
                }
            }
        }
        batch.commit();
        return all;
    }

    /** With rows in memory there is nothing that they could be made of while they are in use. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reopensRowStoreAfterAFailureThatFollowsTheWalAppend(boolean memory) throws IOException {
        AtomicBoolean failing = new AtomicBoolean();
        StepObserver steps = step -> {
            if (step == Step.BEFORE_ROWS && failing.getAndSet(false)) {
                throw new StorageException("the disk is gone");
            }
        };
        Map<String, String> expected = new TreeMap<>(Map.of("0:flushed", "1", "1:logged", "2"));
        try (Engine engine = Engine.open(options(memory), commands, SnapshotSource.NONE, steps)) {
            run(engine, 0, "SET", "flushed", "1");
            engine.keyspace().flush();
            run(engine, 1, "SET", "logged", "2");
            failing.set(true);
            assertThrows(OutcomeUnknownException.class, () -> run(engine, 0, "SET", "unknown", "3"));
            assertThrows(StorageException.class, () -> run(engine, 0, "SET", "refused", "4"));
            assertEquals(expected, contents(engine));
            String failure = String.valueOf(engine.context().failure());
            assertTrue(failure.startsWith("MISCONF ") && failure.contains("the disk is gone"), failure);
            assertEquals(memory, failure.contains("restart"), failure);
            String id = engine.identity().id();

            assertEquals(!memory, engine.renew());
            expected.put("0:unknown", "3");
            if (!memory) {
                assertNull(engine.context().failure());
                assertEquals(id, engine.identity().id());
                assertEquals(expected, contents(engine));
                run(engine, 1, "SET", "accepted", "5");
                expected.put("1:accepted", "5");
            }
        }
        try (Engine engine = Engine.open(options(memory), commands, SnapshotSource.NONE)) {
            assertEquals(expected, contents(engine));
        }
    }
}
