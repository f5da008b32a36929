package io.cairn.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.Discarded;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.maintenance.Collector;
import io.cairn.engine.recovery.MissingImage;
import io.cairn.engine.recovery.SnapshotSource;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.string.Strings;
import io.cairn.platform.files.LocalFiles;
import io.cairn.testing.LiveDirectory;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EngineTest {
    private final AtomicLong clock = new AtomicLong(1_000_000);
    private final SimpleCommands commands = new SimpleCommands();
    private final IdentityHashMap<Engine, CommittableBatch> batches = new IdentityHashMap<>();

    @TempDir
    private Path directory;

    private EngineOptions options(boolean memory) {
        EngineOptions disk = EngineOptions.defaults(directory);
        EngineOptions chosen = memory ? disk.inMemory(true) : disk;
        return new EngineOptions(
                directory,
                chosen.memory(),
                chosen.log(),
                chosen.databases(),
                chosen.wal(),
                chosen.rocks(),
                chosen.replayBytesMax(),
                0,
                TestClock.following(clock::get),
                chosen.newId(),
                Limits.DEFAULT);
    }

    private Engine open(boolean memory) throws IOException {
        return Engine.open(options(memory), commands);
    }

    private CommittableBatch batch(Engine engine) {
        return batches.computeIfAbsent(engine, each -> new CommittableBatch(each.context(), true));
    }

    private void run(Engine engine, int db, String... words) {
        CommittableBatch batch = batch(engine);
        commands.run(batch, clock.get(), db, words);
        batch.commit();
    }

    private String value(Engine engine, int db, String key) {
        CommittableBatch batch = batch(engine);
        batch.begin(clock.get());
        byte[] row = batch.read(db, key.getBytes(US_ASCII));
        String value = row == null ? "(none)" : new String(Strings.value(batch, row), US_ASCII);
        batch.commit();
        return value;
    }

    /** Keys as "db:key" to "value@expiry". */
    private static final class Contents extends EntrySink.Discarding {
        final Map<String, String> all = new TreeMap<>();

        @Override
        public void string(int db, byte[] key, long expireAtMillis, byte[] value) {
            all.put(db + ":" + new String(key, US_ASCII), new String(value, US_ASCII) + "@" + expireAtMillis);
        }

        @Override
        public void begin(int db, byte[] key, long expireAtMillis, ValueType type, long count) {
            throw new IllegalStateException();
        }
    }

    private static Map<String, String> contents(Engine engine) throws IOException {
        try (Checkpoint checkpoint = engine.checkpoint()) {
            Contents contents = new Contents();
            checkpoint.drain(contents);
            assertEquals(checkpoint.keys(), contents.all.size());
            return contents.all;
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recoversEverythingAfterACleanClose(boolean memory) throws IOException {
        String id;
        long offset;
        try (Engine engine = open(memory)) {
            run(engine, 0, "SET", "a", "1");
            run(engine, 3, "SET", "b", "2", "PXAT", "2000000");
            run(engine, 0, "SET", "a", "3");
            run(engine, 0, "SET", "gone", "x");
            run(engine, 0, "DEL", "gone");
            id = engine.identity().id();
            offset = engine.offset();
        }
        try (Engine engine = open(memory)) {
            assertEquals(id, engine.identity().id());
            assertEquals(offset, engine.offset());
            assertEquals(Map.of("0:a", "3@-1", "3:b", "2@2000000"), contents(engine));
            assertEquals(1, engine.keyspace().state().keys(0));
            assertEquals(1, engine.keyspace().state().expires(3));
            run(engine, 3, "SET", "c", "4");
            assertEquals(3, Wal.require(engine.wal()).streamDbAt(engine.offset()));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void refusesADirectoryInUse(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            assertNotNull(engine);
            IOException refused = assertThrows(IOException.class, () -> open(memory));
            assertTrue(refused.toString().contains("in use"), refused.toString());
        }
        open(memory).close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void checkpointIsFrozenAtItsOffset(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            run(engine, 0, "SET", "a", "1");
            long offset = engine.offset();
            try (Checkpoint checkpoint = engine.checkpoint()) {
                run(engine, 0, "SET", "a", "2");
                run(engine, 0, "SET", "b", "2");
                Contents contents = new Contents();
                checkpoint.drain(contents);
                assertEquals(Map.of("0:a", "1@-1"), contents.all);
                assertEquals(offset, checkpoint.state().offset());
                assertEquals(1, Wal.require(engine.wal()).pins().size());
            }
            assertEquals(0, Wal.require(engine.wal()).pins().size());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void promotionTakesANewIdAndKeepsTheOldOne(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            run(engine, 2, "SET", "a", "1");
            engine.follow();
            assertTrue(engine.isReplica());
            WalIdentity before = engine.identity();
            long end = engine.offset();
            engine.promote();
            assertNotEquals(before.id(), engine.identity().id());
            assertEquals(before.id(), engine.identity().previousId());
            assertEquals(end, engine.identity().previousEnd());
            assertFalse(engine.isReplica());
            run(engine, 2, "SET", "a", "1");
            long select = "*2\r\n$6\r\nSELECT\r\n$1\r\n2\r\n".length();
            long set = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n".length();
            assertEquals(end + select + set, engine.offset(), "the first write after a promotion selects its database");
        }
        try (Engine engine = open(memory)) {
            assertNotNull(engine.identity().previousId());
            engine.follow();
        }
        try (Engine engine = open(memory)) {
            assertTrue(engine.isReplica());
        }
    }

    /** A node that was started on a copy meanwhile goes on under other ids. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void primaryTakesANewIdAtEachStartAndKeepsAllPreviousIds(boolean memory) throws IOException {
        List<WalIdentity.Former> formers = new ArrayList<>();
        for (int start = 0; start < 4; start++) {
            try (Engine engine = open(memory)) {
                engine.beginHistory();
                assertEquals(formers, engine.identity().formers());
                run(engine, 0, "SET", "start", Integer.toString(start));
                formers.add(0, new WalIdentity.Former(engine.identity().id(), engine.offset()));
            }
        }
        try (Engine engine = open(memory)) {
            engine.follow();
            engine.beginHistory();
            assertEquals(formers.get(0).id(), engine.identity().id(), "a replica writes no history");
        }
    }

    @Test
    void emptyDirectoryGetsANewIdAtEachStart() throws IOException {
        String id;
        try (Engine engine = open(false)) {
            id = engine.identity().id();
        }
        try (Engine engine = open(false)) {
            engine.beginHistory();
            assertNotEquals(id, engine.identity().id());
            assertTrue(engine.isNew());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void loadingFilesChangesTheReplicationId(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            String id = engine.identity().id();
            engine.load(sink -> sink.string(0, "k".getBytes(US_ASCII), -1, "v".getBytes(US_ASCII)));
            assertFalse(engine.identity().isValid(id, 0), "a copy may load others");
        }
    }

    /** The log of a replica may begin at 0 and lead to nothing: there a Redis server stands that has loaded its dump file. */
    @Test
    void memoryEngineImportsRowsFromDisk() throws IOException {
        try (Engine engine = open(false)) {
            engine.follow();
            Staging staging = engine.stage("b".repeat(40), 0);
            staging.sink().string(0, "k".getBytes(US_ASCII), -1, "v".getBytes(US_ASCII));
            assertTrue(engine.install(staging, null, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            engine.promote();
            run(engine, 0, "SET", "more", "1");
        }
        Path wal = directory.resolve("gen-000002").resolve("wal");
        Path away = directory.resolve("away");
        Files.move(wal, away);
        assertThrows(IOException.class, () -> open(true));
        assertFalse(Files.exists(wal));
        Files.move(away, wal);
        try (Engine engine = open(true)) {
            assertEquals(Map.of("0:k", "v@-1", "0:more", "1@-1"), contents(engine));
        }
    }

    /** The log goes on from the snapshot through all that followed. */
    @Test
    void memoryEngineRecoversFromSnapshotWithAnyPreviousId() throws IOException {
        SnapshotSource.Position position;
        try (Engine engine = open(true)) {
            run(engine, 0, "SET", "a", "1");
            position = new SnapshotSource.Position(engine.identity().id(), engine.offset(), 0);
        }
        for (int start = 0; start < 3; start++) {
            try (Engine engine = open(true)) {
                engine.beginHistory();
                run(engine, 0, "SET", "b" + start, "2");
            }
        }
        Files.delete(directory.resolve("gen-000001").resolve("image"));
        SnapshotSource snapshot = sink -> {
            sink.string(0, "a".getBytes(US_ASCII), -1, "as saved".getBytes(US_ASCII));
            return position;
        };
        MissingImage.rebuild(options(true), snapshot);
        try (Engine engine = open(true)) {
            assertEquals("as saved", value(engine, 0, "a"));
            assertEquals("2", value(engine, 0, "b2"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void installReplacesTheKeyspace(boolean memory) throws IOException {
        String id = "b".repeat(40);
        try (Engine engine = open(memory)) {
            run(engine, 0, "SET", "old", "1");
            engine.follow();
            Staging abandoned = engine.stage("c".repeat(40), 77);
            abandoned.sink().string(0, "x".getBytes(US_ASCII), -1, "y".getBytes(US_ASCII));
            abandoned.close();
            assertEquals("1", value(engine, 0, "old"));

            Staging staging = engine.stage(id, 5000);
            staging.sink().string(1, "new".getBytes(US_ASCII), 3_000_000, "v".getBytes(US_ASCII));
            staging.complete(1);
            assertTrue(engine.install(staging, null, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            assertEquals(id, engine.identity().id());
            assertEquals(5000, engine.offset());
            assertEquals(Map.of("1:new", "v@3000000"), contents(engine));
            assertEquals("(none)", value(engine, 0, "old"));
            assertEquals(1, engine.keyspace().state().keys(1));
            assertEquals(1, engine.keyspace().state().streamDb());
            assertEquals(5000, engine.keyspace().wal().durable());
        }
        try (Engine engine = open(memory)) {
            assertEquals(id, engine.identity().id());
            assertEquals(Map.of("1:new", "v@3000000"), contents(engine));
        }
    }

    @Test
    void installIsAModificationOfWatchedKeys() throws IOException {
        try (Engine engine = open(true)) {
            run(engine, 0, "SET", "k", "1");
            AtomicBoolean modified = new AtomicBoolean();
            engine.context().watches().add(0, "k".getBytes(US_ASCII), () -> modified.set(true));
            engine.follow();
            assertFalse(modified.get());
            Staging staging = engine.stage("b".repeat(40), 5000);
            staging.sink().string(0, "k".getBytes(US_ASCII), -1, "2".getBytes(US_ASCII));
            assertTrue(engine.install(staging, null, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            assertTrue(modified.get(), "a transaction that follows would be run on another value than was read");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void isNewUntilTheFirstWriteOrLoad(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            assertTrue(engine.isNew());
            assertThrows(
                    IOException.class,
                    () -> engine.load(sink -> {
                        throw new IOException("a damaged dump");
                    }));
        }
        try (Engine engine = open(memory)) {
            assertTrue(engine.isNew(), "a start whose import failed must not count as the first");
            engine.load(sink -> sink.string(0, "k".getBytes(US_ASCII), -1, "v".getBytes(US_ASCII)));
            assertFalse(engine.isNew());
            assertEquals("v", value(engine, 0, "k"));
        }
        try (Engine engine = open(memory)) {
            assertFalse(engine.isNew());
            assertEquals("v", value(engine, 0, "k"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void promotionRejectsLateSnapshotAndIdOfFormerPrimary(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            run(engine, 0, "SET", "own", "1");
            engine.follow();
            Staging staging = engine.stage("b".repeat(40), 5000);
            staging.sink().string(0, "theirs".getBytes(US_ASCII), -1, "v".getBytes(US_ASCII));
            staging.complete(0);
            engine.promote();
            WalIdentity promoted = engine.identity();
            run(engine, 0, "SET", "acknowledged", "2");

            assertFalse(engine.install(staging, null, Discarded.MAYBE_ACKNOWLEDGED, engine::isReplica));
            assertFalse(engine.adopt(WalIdentity.of("c".repeat(40)), engine::isReplica));
            assertEquals(promoted, engine.identity());
            assertEquals(Map.of("0:own", "1@-1", "0:acknowledged", "2@-1"), contents(engine));
            assertFalse(Files.exists(directory.resolve("gen-000002")), "what was received is thrown away");
            run(engine, 0, "SET", "later", "3");
        }
    }

    @Test
    void countsKeysThatAreLazilyExpiredByAWrite() throws IOException {
        try (Engine engine = open(true)) {
            run(engine, 0, "SET", "one", "v", "PXAT", "1000100");
            run(engine, 0, "SET", "other", "v", "PXAT", "1000100");
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            batch.begin(1_000_101);
            CommittableBatch.Mark mark = batch.mark();
            batch.beginUnit(true);
            assertTrue(batch.tryLock(0, "one".getBytes(US_ASCII)));
            assertNull(batch.write(0, "one".getBytes(US_ASCII)));
            batch.rollback(mark);
            batch.commit();
            assertEquals(0, engine.janitor().expiry().expiredKeys(), "it was taken back");
            batch.begin(1_000_101);
            batch.beginUnit(true);
            assertTrue(batch.tryLock(0, "one".getBytes(US_ASCII)));
            assertNull(batch.write(0, "one".getBytes(US_ASCII)));
            assertNull(batch.write(0, "one".getBytes(US_ASCII)));
            batch.endUnit();
            batch.commit();
            assertEquals(1, engine.janitor().expiry().expiredKeys());
            clock.set(1_000_101);
            engine.janitor().tick();
            assertEquals(2, engine.janitor().expiry().expiredKeys());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void movedKeySurvivesFlushOfItsFormerDatabase(boolean memory) throws IOException {
        String large = "x".repeat(200_000);
        byte[] key = "big".getBytes(US_ASCII);
        try (Engine engine = open(memory)) {
            run(engine, 0, "SET", "big", large);
            CommittableBatch batch = batch(engine);
            batch.exclusively(clock.get(), () -> {
                byte[] row = batch.write(0, key);
                batch.set(0, key, null);
                batch.set(1, key, row);
                batch.whole().flush(0);
            });
            engine.janitor().tick();
            engine.janitor().tick();
            assertEquals(large, value(engine, 1, "big"));
            assertEquals("(none)", value(engine, 0, "big"));
            assertEquals(Map.of("1:big", large + "@-1"), contents(engine));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replicaRemovesExpiryEntriesOfFlushedKeys(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            run(engine, 0, "SET", "k", "v", "PXAT", "9000000");
            run(engine, 0, "FLUSHALL");
            engine.follow();
            engine.janitor().tick();
            assertEquals(0, expiryEntries(engine));
        }
    }

    @Test
    void flushedKeysAreCollectedIncrementallyAndTheirSpaceIsReclaimed() throws IOException {
        try (Engine engine = open(false)) {
            Random random = new Random(1);
            byte[] half = new byte[400];
            for (int i = 0; i < 25_000; i++) {
                random.nextBytes(half);
                commands.run(
                        batch(engine),
                        clock.get(),
                        0,
                        "SET",
                        "k" + i,
                        HexFormat.of().formatHex(half),
                        "PXAT",
                        "9000000");
                if (i % 1_000 == 999) {
                    batch(engine).commit();
                }
            }
            engine.keyspace().store().flush();
            assertTrue(Objects.requireNonNull(engine.keyspace().store().stats().get("sst_bytes")) > 5_000_000);
            run(engine, 0, "FLUSHALL");
            for (int left = 25_000 - 1_024; left > 0; left -= 1_024) {
                assertTrue(new Collector(engine.context()).runOnce()); // as after a restart
                assertEquals(left, expiryEntries(engine));
            }
            engine.janitor().tick();
            assertEquals(0, expiryEntries(engine));
            assertTrue(Objects.requireNonNull(engine.keyspace().store().stats().get("sst_bytes")) < 1_000_000);
        }
    }

    private static int expiryEntries(Engine engine) {
        int entries = 0;
        try (RowCursor cursor =
                engine.keyspace().store().cursor(Family.EXPIRES, SystemRows.EMPTY, null, ReadMode.DISK)) {
            for (cursor.seekToFirst(); cursor.valid(); cursor.next()) {
                entries++;
            }
        }
        return entries;
    }

    @Test
    void flushallReclaimsSpaceOfManyMediumValuesPromptly() throws IOException {
        try (Engine engine = open(false)) {
            Random random = new Random(1);
            for (int i = 0; i < 60; i++) {
                byte[] half = new byte[100_000];
                random.nextBytes(half);
                run(engine, 0, "SET", "k" + i, HexFormat.of().formatHex(half));
            }
            engine.keyspace().store().flush();
            assertTrue(Objects.requireNonNull(engine.keyspace().store().stats().get("sst_bytes")) > 4_000_000);
            run(engine, 0, "FLUSHALL");
            engine.janitor().tick();
            engine.janitor().tick();
            assertTrue(Objects.requireNonNull(engine.keyspace().store().stats().get("sst_bytes")) < 1_000_000);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void janitorDeletesExpiredKeysAndCollectsGarbage(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            for (int i = 0; i < 700; i++) {
                run(engine, 0, "SET", "k" + i, "v", "PXAT", Long.toString(1_000_100 + i % 3));
            }
            run(engine, 0, "SET", "big", "x".repeat(200_000));
            run(engine, 0, "SET", "big", "small");
            run(engine, 0, "SET", "later", "v", "PXAT", "9000000");
            clock.set(1_000_101);
            engine.janitor().tick();
            assertEquals(467, engine.janitor().expiry().expiredKeys());
            clock.set(1_000_200);
            engine.janitor().tick();
            assertEquals(700, engine.janitor().expiry().expiredKeys());
            assertEquals(2, engine.keyspace().state().keys(0));
            assertEquals(1, engine.keyspace().state().expires(0));
            run(engine, 0, "FLUSHALL");
            engine.janitor().tick();
            engine.janitor().tick();
            assertEquals(Map.of(), contents(engine));
            clock.set(10_000_000);
            engine.janitor().tick();
            assertEquals(700, engine.janitor().expiry().expiredKeys(), "a flushed key's entry is dropped, not expired");
            assertNull(engine.context().writeError());
        }
    }

    @Test
    void activeExpiryStopsWhilePaused() throws IOException {
        try (Engine engine = open(true)) {
            run(engine, 0, "SET", "k", "v", "PXAT", "1000100");
            AtomicBoolean still = new AtomicBoolean(true);
            engine.context().admission().pauseCheck(still::get);
            clock.set(1_000_200);
            long offset = engine.offset();
            engine.janitor().tick();
            assertEquals("(none)", value(engine, 0, "k"));
            assertEquals(1, engine.keyspace().state().keys(0));
            assertEquals(offset, engine.offset());
            still.set(false);
            engine.janitor().tick();
            assertEquals(0, engine.keyspace().state().keys(0));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replicaHidesExpiredKeysButKeepsThem(boolean memory) throws IOException {
        try (Engine engine = open(memory)) {
            run(engine, 0, "SET", "k", "v", "PXAT", "1000100");
            engine.follow();
            clock.set(1_000_200);
            engine.janitor().tick();
            assertEquals("(none)", value(engine, 0, "k"));
            assertEquals(1, engine.keyspace().state().keys(0));
        }
    }

    /** A restart replays what is not flushed, with cold code. */
    @Test
    void flushesPeriodicallyBeforeTheWalLimitIsReached() throws IOException {
        try (Engine engine = open(false)) {
            for (int i = 0; i < 5; i++) {
                run(engine, 0, "SET", "k" + i, "v".repeat(1 << 20));
            }
            engine.janitor().tick();
            assertTrue(engine.keyspace().durableOffset() < 1 << 20, "as long as that is not long ago");
            clock.addAndGet(10_000);
            engine.janitor().tick();
            assertEquals(engine.keyspace().state().offset(), engine.keyspace().durableOffset());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void crashOfTheProcessLosesNothing(boolean memory) throws IOException {
        Path copy = directory.resolveSibling(directory.getFileName() + "-copy");
        String id;
        Engine engine = open(memory);
        try {
            for (int i = 0; i < 100; i++) {
                run(engine, i % 2, "SET", "k" + i, "v" + i);
            }
            id = engine.identity().id();
            LiveDirectory.copy(directory, copy);
        } finally {
            engine.close();
        }
        EngineOptions there = options(memory);
        EngineOptions moved = new EngineOptions(
                copy,
                there.memory(),
                there.log(),
                there.databases(),
                there.wal(),
                there.rocks(),
                there.replayBytesMax(),
                0,
                TestClock.following(clock::get),
                there.newId(),
                Limits.DEFAULT);
        try (Engine crashed = Engine.open(moved, commands)) {
            assertEquals(100, contents(crashed).size());
            assertEquals(id, crashed.identity().id(), "the kernel still runs, so the page cache lost nothing");
            Wal wal = Wal.require(crashed.wal());
            assertEquals(wal.end(), crashed.keyspace().state().offset());
        }
        LocalFiles.deleteRecursively(copy);
    }
}
