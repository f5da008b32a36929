package io.cairn.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.Discarded;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.keyspace.state.StepObserver;
import io.cairn.engine.maintenance.ReplacedData;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.LiveDirectory;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks which data survives a full resync, and when it is removed. */
class ReplacedDataTest {
    private static final long NOW = 1_700_000_000_000L;
    private static final String OTHER = "b".repeat(40);

    @TempDir
    Path path;

    private final SimpleCommands commands = new SimpleCommands();
    private final TestClock clock = TestClock.stopped(NOW);
    private StepObserver observer = StepObserver.NONE;

    private Path data() {
        return path.resolve("data");
    }

    private Engine open(Path directory, boolean memory) throws IOException {
        EngineOptions options = TestOptions.small(directory, memory, WalOptions.defaults(), clock);
        return Engine.open(options, commands, step -> observer.at(step));
    }

    /** Opens a replica that has two keys. */
    private Engine replica(boolean memory) throws IOException {
        Engine engine = open(data(), memory);
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        commands.run(batch, NOW, 0, "SET", "a", "1");
        commands.run(batch, NOW, 0, "SET", "b", "2");
        batch.commit();
        engine.follow();

        return engine;
    }

    private static Staging snapshot(Engine engine, String id, long offset, int keys) throws IOException {
        Staging staging = engine.stage(id, offset);
        for (int i = 0; i < keys; i++) {
            staging.sink().string(0, ("new" + i).getBytes(US_ASCII), -1, "v".getBytes(US_ASCII));
        }
        return staging;
    }

    private static void resync(Engine engine, WalIdentity primary, long offset, int keys) throws IOException {
        resync(engine, primary, offset, keys, Discarded.UNACKNOWLEDGED);
    }

    private static void resync(Engine engine, WalIdentity primary, long offset, int keys, Discarded discarded)
            throws IOException {
        assertTrue(engine.install(snapshot(engine, primary.id(), offset, keys), primary, discarded, () -> true));
    }

    private static List<Path> replaced(Path directory) throws IOException {
        if (!Files.exists(directory.resolve("replaced"))) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory.resolve("replaced"))) {
            return files.sorted().toList();
        }
    }

    private long keys(Path directory, boolean memory) throws IOException {
        try (Engine engine = open(directory, memory)) {
            return engine.keyspace().state().allKeys();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oldDataIsCurrentOrKeptAfterACrashAtAnyStep(boolean memory) throws IOException {
        Map<Step, Path> crashes = new EnumMap<>(Step.class);
        try (Engine engine = replica(memory)) {
            Staging staging = snapshot(engine, OTHER, 5000, 1);
            observer = step -> {
                if (List.of(Step.BEFORE_CURRENT, Step.AFTER_CURRENT, Step.BEFORE_DELETE)
                        .contains(step)) {
                    try {
                        crashes.put(step, path.resolve(step.name()));
                        LiveDirectory.copy(data(), path.resolve(step.name()));
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
            };
            assertTrue(engine.install(staging, WalIdentity.of(OTHER), Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            observer = StepObserver.NONE;
            assertTrue(Files.isDirectory(data().resolve("replaced/20231114T221320Z-gen-000001/gen-000001")));
        }
        assertEquals(2, keys(crashes.get(Step.BEFORE_CURRENT), memory));
        assertEquals(List.of(), replaced(crashes.get(Step.BEFORE_CURRENT)));
        for (Path directory : List.of(crashes.get(Step.AFTER_CURRENT), crashes.get(Step.BEFORE_DELETE), data())) {
            assertEquals(1, keys(directory, memory), directory.toString());
            assertEquals(1, replaced(directory).size(), directory.toString());
            assertEquals(2, keys(replaced(directory).get(0), memory), directory.toString());
        }
    }

    @Test
    void keepsOnlyDataThatTheSnapshotMayLack() throws IOException {
        try (Engine engine = replica(true)) {
            resync(engine, engine.identity().continuedAs(OTHER, engine.offset()), 5000, 1);
            assertEquals(List.of(), replaced(data()), "the snapshot continues the data");

            AtomicInteger questions = new AtomicInteger();
            assertFalse(engine.install(
                    snapshot(engine, "c".repeat(40), 1, 1),
                    null,
                    Discarded.MAYBE_ACKNOWLEDGED,
                    () -> questions.incrementAndGet() == 1));
            assertEquals(List.of(), replaced(data()), "the resync was cancelled at the last moment");

            resync(engine, engine.identity(), 4000, 0);
            assertEquals(1, replaced(data()).size(), "the snapshot is an earlier state of the same history");

            resync(engine, WalIdentity.of("d".repeat(40)), 6000, 1);
            assertEquals(1, replaced(data()).size(), "the data was empty");

            resync(engine, WalIdentity.of("e".repeat(40)), 7000, 1);
            assertEquals(2, replaced(data()).size(), "the histories are unrelated");
            resync(engine, engine.identity().continuedAs("f".repeat(40), 6999), 8000, 1);
            assertEquals(3, replaced(data()).size(), "the histories diverge before the end of the data");
        }
    }

    @Test
    void removesTheOldestDataAfterTheRetentionOrForSpace() throws IOException {
        try (Engine engine = replica(true)) {
            resync(engine, engine.identity().continuedAs(OTHER, 0), 5000, 1);
            resync(engine, WalIdentity.of("c".repeat(40)), 5000, 1);
            resync(engine, WalIdentity.of("d".repeat(40)), 5000, 1);
            List<Path> kept = replaced(data());
            Path cutOff;
            try (Stream<Path> files = Files.list(data().resolve("cut-off"))) {
                cutOff = files.findFirst().orElseThrow();
            }
            Path foreign = Files.writeString(data().resolve("cut-off/notes.txt"), "an operator's file");
            List<Path> oldestFirst = List.of(foreign, kept.get(0), cutOff, kept.get(1), kept.get(2));
            for (int i = 0; i < oldestFirst.size(); i++) {
                Files.setLastModifiedTime(oldestFirst.get(i), FileTime.fromMillis(NOW - 5000 + 1000L * i));
            }
            ReplacedData retention = engine.janitor().replacedData();
            engine.janitor().tick();
            assertEquals(bytes(data().resolve("replaced")) + Files.size(cutOff), retention.bytes());

            retention.retentionMillis(4500);
            clock.advance(1000);
            engine.janitor().tick();
            assertEquals(oldestFirst.subList(3, 5), replaced(data()));
            assertTrue(Files.exists(cutOff));

            retention.free(1);
            assertFalse(Files.exists(cutOff));
            assertEquals(oldestFirst.subList(3, 5), replaced(data()));

            try (Engine inspecting = open(kept.get(1), true)) {
                engine.janitor().freeSpace().minFreeBytes(Long.MAX_VALUE / 4);
                engine.janitor().tick();
                assertEquals(List.of(inspecting.options().directory()), replaced(data()), "a directory in use stays");
            }
            engine.janitor().tick();
            assertEquals(List.of(), replaced(data()));
            assertEquals(0, retention.bytes());
            assertTrue(Files.exists(foreign));
        }
    }

    @Test
    void laterEmptierCopiesNeverDisplaceAFullerOne() throws IOException {
        try (Engine engine = replica(true)) {
            int[] sizes = {50, 40, 1, 3, 1, 4, 1};
            for (int i = 0; i < sizes.length; i++) {
                Discarded discarded = i == 2 ? Discarded.UNACKNOWLEDGED : Discarded.MAYBE_ACKNOWLEDGED; // the 40 keys
                resync(engine, WalIdentity.of(Integer.toString(i).repeat(40)), 5000, sizes[i], discarded);
                engine.janitor().tick();
            }
            assertEquals(List.of(2L, 50L, 3L, 4L), keysOfCopies());
            assertEquals(4, engine.janitor().replacedData().copiesToReview());
            for (int i = 0; i < 3; i++) {
                engine.janitor().replacedData().free(1);
            }
            assertEquals(List.of(50L), keysOfCopies());
        }
    }

    private List<Long> keysOfCopies() throws IOException {
        List<Long> counts = new ArrayList<>();
        for (Path copy : replaced(data())) {
            counts.add(keys(copy, true));
        }
        return counts;
    }

    @Test
    void acknowledgedWritesOutliveTheRetentionExceptInACache() throws IOException {
        try (Engine engine = replica(true)) {
            resync(engine, engine.identity().continuedAs(OTHER, 0), 5000, 1, Discarded.MAYBE_ACKNOWLEDGED);
            ReplacedData retention = engine.janitor().replacedData();
            assertEquals(1, retention.filesToReview());
            for (Path path : List.of(onlyCutOffFile(), replaced(data()).get(0))) {
                Files.setLastModifiedTime(path, FileTime.fromMillis(NOW));
            }
            retention.retentionMillis(5000);
            engine.janitor().tick();
            clock.advance(10_000);
            engine.janitor().tick();
            assertEquals(List.of(1L, 1L), List.of(retention.filesToReview(), retention.copiesToReview()));

            retention.isCache(true);
            engine.janitor().tick();
            assertEquals(0, retention.bytes());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void writesOfAQuorumNeedAReviewOnlyIfTheyWereCommitted(boolean isCommitted) throws IOException {
        try (Engine engine = open(data(), true)) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            commands.run(batch, NOW, 0, "SET", "a", "1");
            batch.commit();
            long common = engine.offset();
            commands.run(batch, NOW, 0, "SET", "b", "2");
            batch.commit();
            byte[] marker = RequestEncoder.encode("PING", Long.toString(isCommitted ? engine.offset() : common));
            engine.follow();
            Wal.require(engine.wal()).append(ByteBuffer.wrap(marker), 0, NOW);
            assertTrue(engine.rewind(common, Discarded.UNACKNOWLEDGED, () -> true));
            assertEquals(isCommitted ? 1 : 0, engine.janitor().replacedData().filesToReview());
            assertEquals(!isCommitted, onlyCutOffFile().getFileName().toString().startsWith("uncommitted-"));
        }
    }

    private Path onlyCutOffFile() throws IOException {
        try (Stream<Path> files = Files.list(data().resolve("cut-off"))) {
            return files.findFirst().orElseThrow();
        }
    }

    @Test
    void keepsAnOldCutOffFileForTheRetentionAfterAStart() throws IOException {
        Path cutOff;
        try (Engine engine = replica(true)) {
            resync(engine, engine.identity().continuedAs(OTHER, 0), 5000, 1);
            try (Stream<Path> files = Files.list(data().resolve("cut-off"))) {
                cutOff = files.findFirst().orElseThrow();
            }
        }
        Files.setLastModifiedTime(cutOff, FileTime.fromMillis(NOW - 1_000_000));
        try (Engine engine = open(data(), true)) {
            engine.janitor().replacedData().retentionMillis(5000);
            engine.janitor().tick();
            clock.advance(4999);
            engine.janitor().tick();
            assertTrue(Files.exists(cutOff));
            clock.advance(1);
            engine.janitor().tick();
            assertFalse(Files.exists(cutOff));
        }
    }

    @Test
    void aStepOfTheClockExpiresNothing() throws IOException {
        try (Engine engine = replica(true)) {
            resync(engine, WalIdentity.of(OTHER), 5000, 1);
            Path copy = replaced(data()).getFirst();
            Files.setLastModifiedTime(copy, FileTime.fromMillis(NOW));
            engine.janitor().replacedData().retentionMillis(5000);
            engine.janitor().tick();
            clock.stepWall(1_000_000);
            clock.advance(4999);
            engine.janitor().tick();
            assertEquals(List.of(copy), replaced(data()));
            clock.advance(1);
            engine.janitor().tick();
            assertEquals(List.of(), replaced(data()));
        }
    }

    @Test
    void noticesThatAnOperatorHasRemovedData() throws IOException {
        try (Engine engine = replica(true)) {
            resync(engine, WalIdentity.of(OTHER), 5000, 1);
            engine.janitor().tick();
            assertTrue(engine.janitor().replacedData().bytes() > 0);
            LocalFiles.deleteRecursively(data().resolve("replaced"));
            engine.janitor().tick();
            assertEquals(0, engine.janitor().replacedData().bytes());
        }
    }

    private static long bytes(Path directory) {
        return LiveDirectory.files(directory).stream()
                .mapToLong(file -> file.toFile().length())
                .sum();
    }
}
