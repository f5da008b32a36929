package io.cairn.engine.replay;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.Checkpoint;
import io.cairn.engine.directory.Discarded;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.directory.Staging;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.state.Step;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.StorageException;
import io.cairn.engine.types.string.Strings;
import io.cairn.testing.LiveDirectory;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import io.cairn.wal.WalReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica whose log is ahead of what it has applied; the applier is called by hand. */
class ApplierTest {
    private static final long NOW = 1_000_000;
    private static final String SET_A = command("SET", "a", "1");

    private final SimpleCommands commands = new SimpleCommands();
    private final IdentityHashMap<Engine, CommittableBatch> batches = new IdentityHashMap<>();
    private long replayBytesMax = 64 << 20;
    private boolean linked = true;
    private long now = NOW;
    private Consumer<Step> observer = step -> {};

    @TempDir
    private Path directory;

    private Engine open(Path path, boolean memory) throws IOException {
        EngineOptions disk = EngineOptions.defaults(path);
        EngineOptions chosen = memory ? disk.inMemory(true) : disk;
        EngineOptions options = new EngineOptions(
                path,
                chosen.memory(),
                true,
                chosen.databases(),
                chosen.wal().withSegmentBytes(256).withRetention(1, 0),
                chosen.rocks(),
                replayBytesMax,
                0,
                TestClock.following(() -> now),
                chosen.newId(),
                Limits.DEFAULT);
        return Engine.open(options, commands, step -> observer.accept(step));
    }

    private Engine replica(boolean memory) throws IOException {
        Engine engine = open(directory.resolve("data"), memory);
        engine.follow();
        return engine;
    }

    private ReplicaWalWriter intake(Engine engine) {
        return engine.intake(() -> linked && engine.isReplica());
    }

    private static String command(String... words) {
        StringBuilder text = new StringBuilder("*" + words.length + "\r\n");
        for (String word : words) {
            text.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
        }
        return text.toString();
    }

    private static ByteBuffer bytes(String text) {
        return ByteBuffer.wrap(text.getBytes(US_ASCII));
    }

    private CommittableBatch batch(Engine engine) {
        return batches.computeIfAbsent(engine, each -> new CommittableBatch(each.context(), true));
    }

    private String value(Engine engine, int db, String key) {
        CommittableBatch batch = batch(engine);
        batch.begin(NOW);
        byte[] row = batch.read(db, key.getBytes(US_ASCII));
        String value = row == null ? "(none)" : new String(Strings.value(batch, row), US_ASCII);
        batch.commit();
        return value;
    }

    private void write(Engine engine, String... words) {
        CommittableBatch batch = batch(engine);
        commands.run(batch, NOW, 0, words);
        batch.commit();
    }

    private static void applyAll(Engine engine) {
        while (engine.applier().runOnce(50)) {
            // one piece after another
        }
    }

    private static String log(Engine engine, long from) throws IOException {
        ByteBuffer all = ByteBuffer.allocate((int) (engine.offset() - from));
        try (WalReader reader = Wal.require(engine.wal()).reader(from)) {
            reader.read(all);
        }
        return new String(all.array(), US_ASCII);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void logsFirstAndAppliesIncrementally(boolean memory) throws IOException {
        try (Engine engine = replica(memory)) {
            String first = command("SELECT", "2") + SET_A + command("MULTI") + command("SET", "b", "2") + SET_A;
            String units = first + command("EXEC") + command("SET", "c", "3");
            intake(engine).append(bytes(units), 2);
            assertEquals(units.length(), engine.offset());
            assertEquals(0, engine.applied());
            assertEquals(units.length(), engine.applier().lagBytes());
            assertEquals("(none)", value(engine, 2, "a"));
            assertTrue(engine.applier().runOnce(1), "SELECT alone");
            assertEquals(0, engine.keyspace().state().keys(2));
            assertTrue(engine.applier().runOnce(SET_A.length()));
            assertEquals("1", value(engine, 2, "a"));
            assertTrue(engine.applier().runOnce(1), "a transaction is whole");
            assertEquals("2", value(engine, 2, "b"));
            assertEquals("(none)", value(engine, 2, "c"));
            try (Checkpoint checkpoint = engine.checkpoint()) {
                assertEquals(engine.applied(), checkpoint.state().offset());
                assertEquals(2, checkpoint.keys());
                assertEquals(2, checkpoint.state().streamDb());
            }
            assertFalse(engine.applier().runOnce(1));
            assertEquals("3", value(engine, 2, "c"));
            assertEquals(engine.offset(), engine.applied());
            intake(engine).append(bytes(command("SET", "c", "4")), 2);
            applyAll(engine);
            assertEquals("4", value(engine, 2, "c"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void appliesTheRestAfterACrash(boolean memory) throws IOException {
        Path copy = directory.resolve("copy");
        long end;
        try (Engine engine = replica(memory)) {
            ReplicaWalWriter intake = intake(engine);
            for (int i = 0; i < 30; i++) {
                intake.append(bytes(SET_A + command("SET", "k" + i, "v")), 0);
                if (i == 10) {
                    engine.applier().runOnce(100); // ends within a record
                }
            }
            intake.append(bytes(command("FLUSHALL") + command("SET", "last", "1")), 0);
            intake.part(bytes("*3\r\n$3\r\nSET\r\n$4\r\nhalf\r\n$90"), 0);
            end = engine.offset();
            assertTrue(engine.applied() < end);
            LiveDirectory.copy(directory.resolve("data"), copy);
        }
        try (Engine engine = open(copy, memory)) {
            assertTrue(engine.isReplica());
            assertEquals(end, engine.offset());
            assertEquals(end, engine.applied());
            assertEquals("1", value(engine, 0, "last"));
            assertEquals(1, engine.keyspace().state().keys(0));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void relativeTtlsCountFromWhenTheyWereLogged(boolean memory) throws IOException {
        Path copy = directory.resolve("copy");
        try (Engine engine = replica(memory)) {
            for (int i = 0; i < 30; i++) {
                intake(engine).append(bytes(command("SET", "k" + i, "v", "PX", "5000")), 0);
                now += 100;
            }
            LiveDirectory.copy(directory.resolve("data"), copy);
            now += 1000;
            applyAll(engine);
            assertExpiries(engine);
        }
        now += 1_000_000;
        try (Engine engine = open(copy, memory)) {
            assertExpiries(engine);
        }
    }

    private void assertExpiries(Engine engine) {
        CommittableBatch batch = batch(engine);
        batch.begin(NOW);
        for (int i = 0; i < 30; i++) {
            byte[] row = Objects.requireNonNull(batch.read(0, ("k" + i).getBytes(US_ASCII)));
            assertEquals(NOW + 100L * i + 5000, MetaRow.expireAtMillis(row));
        }
        batch.commit();
    }

    @Test
    void defersLongReplayFromStartupToTheApplier() throws IOException {
        try (Engine engine = replica(false)) {
            for (int i = 0; i < 30; i++) {
                intake(engine).append(bytes(command("SET", "k" + i, "v".repeat(200_000))), 0);
            }
        }
        replayBytesMax = 1_000_000;
        try (Engine engine = open(directory.resolve("data"), false)) {
            assertTrue(engine.applied() >= 1_000_000 && engine.applied() < engine.offset(), "" + engine.applied());
            applyAll(engine);
            assertEquals(30, engine.keyspace().state().keys(0));
            assertEquals(engine.offset(), engine.applied());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void promotionAppliesTheRemainingWal(boolean memory) throws IOException {
        try (Engine engine = replica(memory)) {
            String id = engine.identity().id();
            String units = command("SELECT", "3") + SET_A + command("FLUSHALL") + command("SET", "b", "2");
            intake(engine).append(bytes(units), 3);
            engine.applier().runOnce(1);
            engine.promote();
            assertEquals(units.length(), engine.applied());
            assertEquals("2", value(engine, 3, "b"));
            assertEquals("(none)", value(engine, 3, "a"));
            assertEquals(id, engine.identity().previousId());
            assertEquals(units.length(), engine.identity().previousEnd());
            assertFalse(engine.applier().runOnce(1000), "a primary's log is not replayed");
            write(engine, "SET", "c", "3");
            assertEquals(command("SELECT", "0") + command("SET", "c", "3"), log(engine, units.length()));
            assertFalse(engine.applier().runOnce(1000));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void adoptsANewIdWhileTheApplierLags(boolean memory) throws IOException {
        try (Engine engine = replica(memory)) {
            intake(engine).append(bytes(SET_A), 0);
            long end = engine.offset();
            String before = engine.identity().id();
            assertTrue(engine.adopt(WalIdentity.of("f".repeat(40)), () -> true));
            assertEquals(WalIdentity.of(before).continuedAs("f".repeat(40), end), engine.identity());
            intake(engine).append(bytes(command("SET", "b", "2")), 0);
            applyAll(engine);
            assertEquals("1", value(engine, 0, "a"));
            assertEquals("2", value(engine, 0, "b"));
        }
    }

    @Test
    void waitsForAFailingDiskAndResumesAutomatically() throws IOException {
        try (Engine engine = replica(false)) {
            intake(engine).append(bytes(SET_A), 0);
            observer = step -> {
                if (step == Step.BEFORE_APPLY) {
                    throw new StorageException("row store could not read", new IOException("Input/output error"));
                }
            };
            assertFalse(engine.applier().runOnce(1000));
            assertNull(engine.applier().stopped());
            observer = step -> {};
            applyAll(engine);
            assertEquals("1", value(engine, 0, "a"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void corruptRowsOrAMalformedStreamPreventAPromotion(boolean isInRows) throws IOException {
        try (Engine engine = replica(false)) {
            intake(engine).append(bytes(SET_A), 0);
            observer = step -> {
                if (step == Step.BEFORE_APPLY) {
                    throw isInRows ? new CorruptStoreException("simulated") : new ProtocolException("simulated");
                }
            };
            assertFalse(engine.applier().runOnce(1000));
            assertTrue(Objects.requireNonNull(engine.applier().stopped()).preventsPromotion());
        }
    }

    @Test
    void stopsAtAnErrorAndResumesOnRequest() throws IOException {
        try (Engine engine = replica(false)) {
            intake(engine).append(bytes(SET_A), 0);
            observer = step -> {
                if (step == Step.BEFORE_APPLY) {
                    throw new StackOverflowError("simulated");
                }
            };
            assertFalse(engine.applier().runOnce(1000));
            assertNotNull(engine.applier().stopped());
            observer = step -> {};
            engine.applier().resume();
            applyAll(engine);
            assertEquals("1", value(engine, 0, "a"));
        }
    }

    @Test
    void onlyTheCurrentLinkMayAppend() throws IOException {
        try (Engine engine = replica(false)) {
            ReplicaWalWriter intake = intake(engine);
            intake.part(bytes("*3\r\n"), 100);
            linked = false;
            assertThrows(ReplayStoppedException.class, () -> intake.append(bytes(SET_A), 0));
            assertThrows(ReplayStoppedException.class, () -> intake.complete(0));
            assertThrows(StorageException.class, () -> write(engine, "SET", "own", "1"));
            assertEquals(0, engine.offset());
            engine.promote();
            write(engine, "SET", "own", "1");
            long end = engine.offset();
            intake.drop();
            assertEquals(end, engine.offset());
            assertEquals(command("SELECT", "0") + command("SET", "own", "1"), log(engine, 0));
        }
    }

    @Test
    void receivesALargeUnitInParts() throws IOException {
        try (Engine engine = replica(false)) {
            ReplicaWalWriter intake = intake(engine);
            String value = "x".repeat(3_000_000);
            String unit = command("SET", "large", value);
            for (int at = 0; at < unit.length(); at += 100_000) {
                assertEquals(0, engine.offset(), "nobody sees a part");
                intake.part(bytes(unit.substring(at, Math.min(unit.length(), at + 100_000))), 7);
            }
            intake.complete(0);
            assertEquals(unit.length(), engine.offset());
            applyAll(engine);
            assertEquals(value, value(engine, 0, "large"));
            intake.part(bytes("*2\r\n"), 0);
            intake.drop();
            intake.append(bytes(SET_A), 0);
            assertEquals(SET_A, log(engine, unit.length()));
        }
    }

    /** The log that has the first parts is gone: what follows must not stand in the next one without them. */
    @Test
    void partialUnitMustBeResentAfterTheWalIsReopened() throws IOException {
        try (Engine engine = replica(false)) {
            ReplicaWalWriter intake = intake(engine);
            intake.append(bytes(SET_A), 0);
            String unit = command("SET", "large", "x".repeat(1000));
            intake.part(bytes(unit.substring(0, 500)), 500);
            observer = step -> {
                if (step == Step.BEFORE_ROWS) {
                    throw new StorageException("row store could not write", new IOException("Disk quota exceeded"));
                }
            };
            assertFalse(engine.applier().runOnce(1000));
            assertNull(engine.applier().stopped());
            observer = step -> {};
            assertTrue(engine.renew());
            assertThrows(StorageException.class, () -> intake.part(bytes(unit.substring(500)), 0));
            assertThrows(StorageException.class, () -> intake.complete(0));
            intake.drop();
            assertEquals(SET_A.length(), engine.offset());
            intake(engine).append(bytes(unit), 0);
            applyAll(engine);
            assertEquals("1", value(engine, 0, "a"));
            assertEquals("x".repeat(1000), value(engine, 0, "large"));
        }
    }

    @Test
    void notifiesListenerOfGetack() throws IOException {
        List<Long> wanted = new ArrayList<>();
        try (Engine engine = replica(false)) {
            engine.applier().listen(new Applier.Listener() {
                @Override
                public void acknowledgementWanted(long offset, boolean isSynced) {
                    wanted.add(offset);
                    assertEquals(offset, engine.applied());
                }

                @Override
                public void applied() {}

                @Override
                public void stopped(Applier.Stop stop) {}
            });
            intake(engine).append(bytes(SET_A + command("REPLCONF", "GETACK", "*") + SET_A), 0);
            assertEquals(List.of(), wanted);
            applyAll(engine);
            assertEquals(List.of((long) SET_A.length()), wanted);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void retentionKeepsUnappliedWal(boolean memory) throws IOException {
        try (Engine engine = replica(memory)) {
            for (int i = 0; i < 50; i++) {
                intake(engine).append(bytes(command("SET", "k" + i, "v".repeat(100))), 0);
                if (i == 20) {
                    applyAll(engine);
                }
            }
            Wal.require(engine.wal()).sync();
            engine.keyspace().store().flush();
            engine.janitor().tick();
            assertTrue(Wal.require(engine.wal()).start() <= engine.applied());
            applyAll(engine);
            assertEquals(50, engine.keyspace().state().keys(0));
        }
    }

    // ---- what cannot be run

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void stopsRepeatedlyAtAnUnsupportedCommand(boolean memory) throws IOException {
        String bad = command("MULTI") + command("SET", "b", "2") + command("XADD", "s", "1") + command("EXEC");
        try (Engine engine = replica(memory)) {
            intake(engine).append(bytes(SET_A + bad + command("SET", "c", "3")), 0);
            applyAll(engine);
            requireStopped(engine);
            assertFalse(engine.applier().runOnce(1000), "it stays there");
            engine.applier().resume();
            applyAll(engine);
            requireStopped(engine);
        }
        try (Engine engine = open(directory.resolve("data"), memory)) {
            requireStopped(engine);
        }
    }

    private void requireStopped(Engine engine) {
        Applier.Stop stop = engine.applier().stopped();
        assertNotNull(stop);
        assertEquals(SET_A.length(), stop.offset());
        assertEquals("XADD", stop.command());
        assertEquals(SET_A.length(), engine.applied());
        assertEquals("1", value(engine, 0, "a"));
        assertEquals("(none)", value(engine, 0, "b"));
        assertEquals("(none)", value(engine, 0, "c"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void promotionTruncatesWalThatCannotBeApplied(boolean memory) throws IOException {
        String id;
        try (Engine engine = replica(memory)) {
            id = engine.identity().id();
            intake(engine).append(bytes(SET_A + command("XADD", "s", "1") + command("SET", "c", "3")), 0);
            applyAll(engine);
            engine.promote();
            assertNull(engine.applier().stopped());
            assertFalse(engine.isReplica());
            assertEquals(id, engine.identity().previousId());
            assertEquals(SET_A.length(), engine.identity().previousEnd());
            assertEquals(SET_A.length(), engine.offset());
            String rest = command("XADD", "s", "1") + command("SET", "c", "3");
            String saved = (SET_A.length() + 1) + "-" + (SET_A.length() + rest.length()) + "-" + id + ".resp";
            assertEquals(command("SELECT", "0") + rest, Files.readString(directory.resolve("data/cut-off/" + saved)));
            write(engine, "SET", "own", "1");
            assertEquals(command("SELECT", "0") + command("SET", "own", "1"), log(engine, SET_A.length()));
        }
        if (memory) {
            return; // a server saves a dump file for that
        }
        try (Engine engine = open(directory.resolve("data"), memory)) {
            assertNotEquals(id, engine.identity().id());
            assertEquals(id, engine.identity().previousId());
            assertEquals("1", value(engine, 0, "a"));
            assertEquals("1", value(engine, 0, "own"));
            assertEquals("(none)", value(engine, 0, "c"));
            assertEquals(0, Wal.require(engine.wal()).start(), "replicas that have less go on from the log");
        }
    }

    /** Dies with the new log in place, and its role not yet recorded. */
    @Test
    void crashDuringWalTruncationKeepsAppliedWrites() throws IOException {
        Path copy = directory.resolve("copy");
        String id;
        try (Engine engine = replica(false)) {
            id = engine.identity().id();
            intake(engine).append(bytes(SET_A + command("XADD", "s", "1") + command("SET", "c", "3")), 0);
            observer = step -> {
                if (step == Step.BEFORE_CURRENT) {
                    take(directory.resolve("data"), copy);
                }
            };
            engine.promote();
            observer = step -> {};
        }
        try (Engine engine = open(copy, false)) {
            assertTrue(engine.isReplica());
            assertEquals(SET_A.length(), engine.applied());
            assertEquals(SET_A.length(), engine.offset());
            assertEquals(id, engine.identity().previousId());
            assertEquals(SET_A.length(), engine.identity().previousEnd());
            engine.promote();
            assertEquals("1", value(engine, 0, "a"));
            write(engine, "SET", "own", "1");
        }
    }

    private static void take(Path from, Path to) {
        try {
            LiveDirectory.copy(from, to);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void resumesAfterTheKeyspaceIsReplaced() throws IOException {
        try (Engine engine = replica(false)) {
            intake(engine).append(bytes(SET_A + command("XADD", "s", "1")), 0);
            applyAll(engine);
            try (Staging staging = engine.stage("e".repeat(40), 5_000)) {
                staging.sink().string(0, "new".getBytes(US_ASCII), -1, "1".getBytes(US_ASCII));
                assertTrue(engine.install(staging, null, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            }
            assertNull(engine.applier().stopped());
            intake(engine).append(bytes(SET_A), 0);
            applyAll(engine);
            assertEquals("1", value(engine, 0, "new"));
            assertEquals("1", value(engine, 0, "a"));
            assertEquals(5_000 + SET_A.length(), engine.applied());
        }
    }

    @Test
    void primaryRefusesToStartIfItsWalCannotBeReplayed() throws IOException {
        Path copy = directory.resolve("copy");
        try (Engine engine = replica(false)) {
            intake(engine).append(bytes(SET_A + command("XADD", "s", "1")), 0);
            LiveDirectory.copy(directory.resolve("data"), copy);
        }
        Path current = copy.resolve("CURRENT");
        java.nio.file.Files.writeString(
                current, java.nio.file.Files.readString(current).replace("replica", "primary"));
        IOException refused = assertThrows(IOException.class, () -> open(copy, false));
        assertTrue(String.valueOf(refused.getMessage()).contains("XADD"), refused.getMessage());
    }

    @Test
    void threadFollowsTheLog() throws IOException {
        try (Engine engine = replica(false)) {
            engine.start();
            ReplicaWalWriter intake = intake(engine);
            for (int i = 0; i < 1_000; i++) {
                intake.append(bytes(command("SET", "k" + i, "v")), 0);
            }
            engine.applier().awaitApplied();
            assertEquals(engine.offset(), engine.applied());
            assertEquals(1_000, engine.keyspace().state().keys(0));
        }
    }
}
