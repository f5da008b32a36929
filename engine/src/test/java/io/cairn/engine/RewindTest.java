package io.cairn.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.Discarded;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.rows.ReadMode;
import io.cairn.testing.LiveDirectory;
import io.cairn.wal.Pin;
import io.cairn.wal.Wal;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a former primary discards the writes that the new primary never received. */
class RewindTest {
    private static final String SELECTED = "*2\r\n$6\r\nSELECT\r\n$1\r\n";

    @TempDir
    Path path;

    private final SimpleCommands commands = new SimpleCommands();
    private final TestClock clock = TestClock.stopped(1_000_000);

    private Engine open(Path directory, boolean memory, StepObserver steps) throws IOException {
        EngineOptions options =
                TestOptions.small(directory, false, WalOptions.defaults().withSegmentBytes(200), clock);
        return Engine.open(memory ? options.inMemory(true) : options, commands, steps);
    }

    private void run(Engine engine, int db, String... words) {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        commands.run(batch, 1_000_000, db, words);
        batch.commit();
    }

    private static void publish(Engine engine) {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        batch.begin(1_000_000);
        batch.logOutOfBand("PUBLISH".getBytes(US_ASCII), "channel".getBytes(US_ASCII), "text".getBytes(US_ASCII));
        batch.commit();
    }

    private static Map<String, String> contents(Engine engine) throws IOException {
        Map<String, String> all = new TreeMap<>();
        for (int db = 0; db < 3; db++) {
            for (String key : List.of("a", "b", "c")) {
                byte[] name = key.getBytes(US_ASCII);
                int namespace = engine.keyspace().state().namespace(db);
                byte[] row =
                        engine.keyspace().store().meta(KeyHash.of(namespace, name), namespace, name, ReadMode.DISK);
                if (row != null) {
                    all.put(db + key, new String(row, 2, row.length - 2, US_ASCII));
                }
            }
        }
        return all;
    }

    private List<String> cutOff(Path directory) throws IOException {
        Path dir = directory.resolve("cut-off");
        if (!Files.exists(dir)) {
            return List.of();
        }
        List<String> all = new ArrayList<>();
        try (Stream<Path> files = Files.list(dir)) {
            for (Path file : files.toList()) {
                all.add(file.getFileName() + "\n" + Files.readString(file));
            }
        }
        return all;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void truncatesRecordsThatChangedNoData(boolean memory) throws IOException {
        long common;
        try (Engine engine = open(path, memory, StepObserver.NONE)) {
            run(engine, 0, "SET", "a", "1");
            run(engine, 2, "SET", "b", "2");
            common = engine.offset();
            publish(engine);
            publish(engine);
        }
        try (Engine engine = open(path, memory, StepObserver.NONE)) {
            engine.beginHistory();
            publish(engine);
            engine.follow();
            String id = engine.identity().id();
            assertTrue(engine.rewind(common, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            assertEquals(common, engine.offset());
            assertEquals(common, engine.applied());
            assertEquals(id, engine.identity().id());
            assertEquals(common, engine.identity().previousEnd());
            assertEquals(2, Wal.require(engine.wal()).streamDbAt(common));
            engine.promote();
            run(engine, 1, "SET", "c", "3");
        }
        try (Engine engine = open(path, memory, StepObserver.NONE)) {
            assertEquals(Map.of("0a", "1", "2b", "2", "1c", "3"), contents(engine));
            assertEquals(List.of(), cutOff(path));
        }
    }

    /** They would otherwise retain the SST files of deleted data for as long as nothing is written. */
    @Test
    void rollbackPointsAreDeletedAnHourAfterTheReplicasHaveLeft() throws IOException {
        try (Engine engine = open(path, false, StepObserver.NONE)) {
            run(engine, 0, "SET", "a", "1");
            engine.follow();
            engine.active().maintainRollbackPoints(false);
            engine.promote();
            for (int minutes = 0; minutes < 100; minutes += 25) {
                engine.active().maintainRollbackPoints(false);
                try (Stream<Path> points = Files.list(path.resolve("gen-000001/rollback"))) {
                    assertEquals(minutes < 60 ? 1 : 0, points.count());
                }
                clock.advance(25 * 60_000);
            }
        }
    }

    /** Replicas have what counts, though somebody else has read nothing yet. */
    @Test
    void walReaderDoesNotDelayNewRollbackPoints() throws IOException {
        try (Engine engine = open(path, false, StepObserver.NONE)) {
            Wal wal = Wal.require(engine.wal());
            engine.context().followed();
            run(engine, 0, "SET", "a", "1");
            try (Pin replica = wal.pin(wal.end());
                    Pin reader = wal.pin(0, false)) {
                engine.active().maintainRollbackPoints(false);
                run(engine, 0, "SET", "a", "x".repeat(2 << 20));
                replica.advance(wal.end());
                engine.active().maintainRollbackPoints(false);
                assertEquals(0, reader.position());
                try (Stream<Path> points = Files.list(path.resolve("gen-000001/rollback"))) {
                    assertEquals(2, points.count());
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void restoresRollbackPointAndReplaysWal(boolean memory) throws IOException {
        try (Engine engine = open(path, memory, StepObserver.NONE)) {
            run(engine, 0, "SET", "a", "1");
            engine.follow(); // a replica keeps earlier rows
            engine.active().maintainRollbackPoints(false);
            engine.promote();
            run(engine, 0, "SET", "a", "2");
            run(engine, 2, "SET", "b", "2");
            long common = engine.offset();
            run(engine, 2, "SET", "b", "3");
            run(engine, 1, "SET", "c", "3");
            run(engine, 0, "DEL", "a");
            long end = engine.offset();
            engine.follow();
            assertTrue(engine.rewind(common, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            assertEquals(Map.of("0a", "2", "2b", "2"), contents(engine));
            assertEquals(common, engine.offset());
            assertEquals(common, engine.applied());
            String set = "*3\r\n$3\r\nSET\r\n$1\r\n";
            assertEquals(
                    List.of((common + 1) + "-" + end + "-" + engine.identity().id() + ".resp\n" + SELECTED + "2\r\n"
                            + set
                            + "b\r\n$1\r\n3\r\n" + SELECTED + "1\r\n" + set + "c\r\n$1\r\n3\r\n" + SELECTED
                            + "0\r\n*2\r\n$3\r\nDEL\r\n$1\r\na\r\n"),
                    cutOff(path));
        }
        try (Engine engine = open(path, memory, StepObserver.NONE)) {
            assertEquals(Map.of("0a", "2", "2b", "2"), contents(engine));
        }
    }

    /** As a successor may have it that ended in the middle of a transaction, or of a record. */
    @Test
    void rewindsToTheEndOfTheLastCompleteUnit() throws IOException {
        try (Engine engine = open(path, false, StepObserver.NONE)) {
            run(engine, 0, "SET", "a", "1");
            engine.follow();
            engine.active().maintainRollbackPoints(false);
            engine.promote();
            run(engine, 2, "SET", "b", "2");
            long before = engine.offset();
            run(engine, 2, "SET", "b", "3");
            engine.follow();
            assertTrue(engine.rewind(engine.offset() - 1, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            assertEquals(before, engine.offset());
            assertEquals(Map.of("0a", "1", "2b", "2"), contents(engine));
            assertEquals(2, Wal.require(engine.wal()).streamDbAt(before));
        }
    }

    @Test
    void refusesToRewindWithoutAnOldEnoughRollbackPoint() throws IOException {
        try (Engine engine = open(path, false, StepObserver.NONE)) {
            run(engine, 0, "SET", "a", "1");
            long common = engine.offset();
            run(engine, 0, "SET", "a", "2");
            engine.follow();
            engine.active().maintainRollbackPoints(false);
            assertFalse(engine.rewind(common, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            assertEquals(Map.of("0a", "2"), contents(engine));
            assertEquals(1, cutOff(path).size(), "the new primary's data will take their place");
        }
    }

    /** Rows that were kept behind the position are of a history that is given up. */
    @Test
    void discardsRollbackPointsOfTheTruncatedHistory() throws IOException {
        try (Engine engine = open(path, false, StepObserver.NONE)) {
            run(engine, 0, "SET", "a", "1");
            long common = engine.offset();
            publish(engine);
            engine.follow();
            engine.active().maintainRollbackPoints(false);
            assertTrue(engine.rewind(common, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            engine.promote();
            run(engine, 0, "SET", "b", "of the next history");
            long end = engine.offset();
            run(engine, 0, "SET", "c", "3");
            engine.follow();
            assertFalse(engine.rewind(end, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
        }
    }

    @Test
    void crashAtAnyStepLeavesTheOldOrTheRewoundState() throws IOException {
        List<Path> copies = new ArrayList<>();
        Path data = path.resolve("data");
        boolean[] watched = new boolean[1];
        StepObserver steps = step -> {
            if (watched[0]) {
                Path copy = path.resolve("copy" + copies.size() + "-" + step);
                copies.add(copy);
                try {
                    LiveDirectory.copy(data, copy);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        };
        long common;
        try (Engine engine = open(data, false, steps)) {
            run(engine, 0, "SET", "a", "1");
            engine.follow();
            engine.active().maintainRollbackPoints(false);
            engine.promote();
            run(engine, 0, "SET", "a", "2");
            common = engine.offset();
            run(engine, 0, "SET", "a", "3");
            long silent = engine.offset();
            publish(engine);
            engine.follow();
            watched[0] = true;
            assertTrue(engine.rewind(silent, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            assertTrue(engine.rewind(common, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            watched[0] = false;
        }
        assertEquals(6, copies.size(), copies.toString());
        for (Path copy : copies) {
            try (Engine engine = open(copy, false, StepObserver.NONE)) {
                boolean isBack = engine.offset() == common;
                assertEquals(Map.of("0a", isBack ? "2" : "3"), contents(engine), copy.toString());
                assertEquals(isBack ? 1 : 0, cutOff(copy).size(), "each write once " + copy);
                if (!isBack) { // it may have begun another history before it follows the new primary
                    engine.promote();
                    publish(engine);
                    engine.follow();
                    assertTrue(engine.rewind(common, Discarded.MAYBE_ACKNOWLEDGED, () -> true), copy.toString());
                }
                assertEquals(Map.of("0a", "2"), contents(engine), copy.toString());
                assertEquals(1, cutOff(copy).size(), "each write once " + copy);
            }
        }
    }
}
