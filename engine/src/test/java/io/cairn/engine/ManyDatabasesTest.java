package io.cairn.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.AppliedState;
import io.cairn.engine.rows.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests thousands of databases, one per tenant, in a directory that previously had fewer or more. */
class ManyDatabasesTest {
    private final SimpleCommands commands = new SimpleCommands();

    @TempDir
    private Path directory;

    private Engine open(boolean memory, int databases) throws IOException {
        EngineOptions disk = EngineOptions.defaults(directory);
        EngineOptions chosen = memory ? disk.inMemory(true) : disk;
        EngineOptions options = new EngineOptions(
                directory,
                chosen.memory(),
                chosen.log(),
                databases,
                chosen.wal(),
                chosen.rocks(),
                chosen.replayBytesMax(),
                0,
                TestClock.stopped(1_000_000),
                chosen.newId(),
                Limits.DEFAULT);
        return Engine.open(options, commands);
    }

    private void run(Engine engine, int db, String... words) {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        commands.run(batch, 1_000_000, db, words);
        batch.commit();
    }

    /** Up to 255 databases are counted in one row, more in a row each: in whatever order a directory has had them. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void countsKeysWithAnyNumberOfDatabases(boolean memory) throws IOException {
        int last = AppliedState.MAX_DATABASES - 1;
        try (Engine engine = open(memory, 16)) {
            run(engine, 3, "SET", "a", "1");
        }
        try (Engine engine = open(memory, last + 1)) {
            for (int db : new int[] {0, 255, 256, last}) {
                run(engine, db, "SET", "a", "1");
                run(engine, db, "SET", "b", "2", "PXAT", "2000000");
            }
            run(engine, 255, "DEL", "a");
        }
        try (Engine engine = open(memory, last + 1)) {
            AppliedState state = engine.keyspace().state();
            assertEquals(List.of(2L, 1L, 1L, 2L, 2L), keys(state, 0, 3, 255, 256, last));
            assertEquals(1, state.expires(last));
            assertEquals(8, state.allKeys());
            run(engine, last, "DEL", "a");
            run(engine, last, "DEL", "b");
            run(engine, 3, "DEL", "a");
            engine.keepRows(); // or a start from memory would run writes to databases that there are not
        }
        StorageException refused = assertThrows(StorageException.class, () -> open(memory, 256));
        assertTrue(String.valueOf(refused.getMessage()).endsWith("raise it to at least 257"), refused.toString());
        try (Engine engine = open(memory, 257)) {
            run(engine, 256, "DEL", "a");
            run(engine, 256, "DEL", "b");
            run(engine, 255, "DEL", "b");
            engine.keepRows();
        }
        try (Engine engine = open(memory, 16)) {
            assertEquals(List.of(2L, 0L), keys(engine.keyspace().state(), 0, 3));
            run(engine, 3, "SET", "a", "1");
            run(engine, 0, "DEL", "a");
        }
        for (int starts = 0; starts < 2; starts++) {
            try (Engine engine = open(memory, last + 1)) {
                assertEquals(List.of(1L, 1L, 0L, 0L), keys(engine.keyspace().state(), 0, 3, 255, 256));
                run(engine, 3, "SET", "a", "2");
            }
        }
        try (Engine engine = open(memory, last + 1)) {
            run(engine, 0, "FLUSHALL");
            assertEquals(0, engine.keyspace().state().allKeys());
        }
    }

    private static List<Long> keys(AppliedState state, int... of) {
        return Arrays.stream(of).mapToObj(state::keys).toList();
    }
}
