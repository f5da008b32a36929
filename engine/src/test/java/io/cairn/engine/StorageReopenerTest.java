package io.cairn.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.Discarded;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.OutcomeUnknownException;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.string.Strings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that writes resume after a storage failure has stopped them. */
class StorageReopenerTest {
    private static final long NOW = 1_000_000;

    private final SimpleCommands commands = new SimpleCommands();
    private final Queue<Step> faults = new ConcurrentLinkedQueue<>();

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
        try (Engine engine = Engine.open(options(memory), commands, steps)) {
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
        try (Engine engine = Engine.open(options(memory), commands)) {
            assertEquals(expected, contents(engine));
        }
    }

    /** A former primary gets new replication IDs while its storage has failed, and cannot write them to its rows. */
    @Test
    void reopensAKeyspaceThatHasAnUnwrittenChangeOfIds() throws IOException {
        try (Engine engine = open(false)) {
            failCommit(engine);
            assertThrows(StorageException.class, engine::renewIdentity);
            assertTrue(engine.keyspace().state().layoutChanged());
            engine.follow();
            engine.renew();
            engine.promote();
            assertWritable(engine, Map.of("0:unknown", "3"));
        }
        assertRecovers(false, Map.of("0:unknown", "3"));
    }

    @ParameterizedTest
    @EnumSource(names = {"STAGED", "BEFORE_CURRENT", "AFTER_CURRENT", "BEFORE_DELETE"})
    void reopensAlthoughAnAttemptFails(Step step) throws IOException {
        try (Engine engine = open(false)) {
            AtomicBoolean isAnnounced = new AtomicBoolean();
            engine.onRenewal(() -> isAnnounced.set(true));
            failCommit(engine);
            faults.add(step);
            try {
                engine.renew();
            } catch (StorageException e) {
                assertEquals("the disk is gone", e.getMessage());
                assertEquals(Map.of(), contents(engine));
                engine.renew();
            }
            assertEquals(List.of(), List.copyOf(faults));
            assertTrue(isAnnounced.get());
            assertWritable(engine, Map.of("0:unknown", "3"));
        }
        assertRecovers(false, Map.of("0:unknown", "3"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestartFindsTheWritesThatFollowAFailedSwitch(boolean isCurrentRestored) throws IOException {
        try (Engine engine = open(false)) {
            run(engine, 0, "SET", "logged", "2");
            faults.add(Step.AFTER_CURRENT);
            if (!isCurrentRestored) {
                faults.add(Step.BEFORE_CURRENT);
            }
            assertThrows(
                    StorageException.class,
                    () -> engine.install(
                            engine.stage("b".repeat(40), 500), null, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            engine.renew();
            assertWritable(engine, Map.of("0:logged", "2"));
        }
        assertRecovers(false, Map.of("0:logged", "2"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void completesARewindThatFailedAfterItClosedTheWal(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            run(engine, 0, "SET", "logged", "2");
            long commonOffset = engine.offset();
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            batch.begin(NOW);
            batch.logOutOfBand("PING".getBytes(US_ASCII));
            batch.commit();
            engine.follow();
            faults.add(Step.AFTER_CUT);
            assertThrows(
                    StorageException.class,
                    () -> engine.rewind(commonOffset, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            engine.renew();
            assertEquals(commonOffset, engine.offset());
            engine.promote();
            assertWritable(engine, Map.of("0:logged", "2"));
        }
        assertRecovers(memory, Map.of("0:logged", "2"));
    }

    /** Opens an engine that fails at each step in {@link #faults} once, in that order. */
    private Engine open(boolean memory) throws IOException {
        return Engine.open(options(memory), commands, step -> {
            if (faults.peek() == step) {
                faults.remove();
                throw new StorageException("the disk is gone");
            }
        });
    }

    private void failCommit(Engine engine) {
        faults.add(Step.BEFORE_ROWS);
        assertThrows(OutcomeUnknownException.class, () -> run(engine, 0, "SET", "unknown", "3"));
    }

    private void assertWritable(Engine engine, Map<String, String> expected) {
        assertNull(engine.context().failure());
        assertEquals(expected, contents(engine));
        run(engine, 1, "SET", "accepted", "5");
    }

    private void assertRecovers(boolean memory, Map<String, String> before) throws IOException {
        Map<String, String> expected = new TreeMap<>(before);
        expected.put("1:accepted", "5");
        try (Engine engine = open(memory)) {
            assertEquals(expected, contents(engine));
        }
    }
}
