package io.cairn.engine.directory;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.entry.EntrySink;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.recovery.MissingImage;
import io.cairn.engine.recovery.SnapshotSource;
import io.cairn.engine.replay.ReplicaWalWriter;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.memory.MemoryRowStore;
import io.cairn.engine.types.FormatPage;
import io.cairn.engine.types.string.Strings;
import io.cairn.platform.files.LocalFiles;
import io.cairn.platform.time.Clock;
import io.cairn.testing.LiveDirectory;
import io.cairn.wal.Wal;
import io.cairn.wal.WalIdentity;
import io.cairn.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the in-memory rows are fully recovered from the image and the WAL after any kind of shutdown or crash.
 */
class ImageTest {
    private final SimpleCommands commands = new SimpleCommands();

    @TempDir
    private Path directory;

    private EngineOptions options() {
        return options(true);
    }

    private EngineOptions options(boolean isInMemory) {
        EngineOptions defaults = EngineOptions.defaults(data()).inMemory(isInMemory);
        return new EngineOptions(
                data(),
                isInMemory,
                true,
                16,
                WalOptions.defaults().withSegmentBytes(500).withRetention(1000, 0),
                defaults.rocks(),
                1 << 20,
                0,
                Clock.SYSTEM,
                EngineOptions::randomId,
                Limits.DEFAULT);
    }

    private Path data() {
        return directory.resolve("data");
    }

    private Engine open() throws IOException {
        return open(SnapshotSource.NONE);
    }

    private Engine openOnDisk() throws IOException {
        return Engine.open(options(false), commands);
    }

    private Engine open(SnapshotSource seed) throws IOException {
        MissingImage.rebuild(options(), seed);
        return Engine.open(options(), commands);
    }

    private void write(Engine engine, String key, String value) {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        commands.run(batch, System.currentTimeMillis(), 0, "SET", key, value);
        batch.commit();
    }

    private static @Nullable String read(Engine engine, String key) {
        CommittableBatch batch = new CommittableBatch(engine.context(), true);
        batch.begin(System.currentTimeMillis());
        byte[] row = batch.read(0, key.getBytes(US_ASCII));
        String value = row == null ? null : new String(Strings.value(batch, row), US_ASCII);
        batch.commit();
        return value;
    }

    /** Writes until the log has let go of its beginning. */
    private void fill(Engine engine) throws IOException {
        for (int i = 0; i < 100; i++) {
            write(engine, "k" + i, "v".repeat(50));
        }
        Wal.require(engine.wal()).sync();
        engine.keepRows();
        engine.janitor().tick();
        assertTrue(Wal.require(engine.wal()).start() > 0);
    }

    @Test
    void theDefaultEngineRefusesTheDirectoryAndNamesTheCause() throws IOException {
        try (Engine engine = open()) {
            write(engine, "precious", "1");
        }
        IOException refusal =
                assertThrows(IOException.class, () -> Engine.open(EngineOptions.defaults(data()), commands));
        assertTrue(refusal.getMessage().contains("start with engine memory"), refusal.getMessage());
        try (Engine engine = open()) {
            assertEquals("1", read(engine, "precious"));
        }
    }

    /** The second start in memory must not use the image of the first, whose WAL is gone. */
    @Test
    void theEngineCanChangeRepeatedly() throws IOException {
        openOnDisk().close();
        for (String round : List.of("1", "2")) {
            try (Engine engine = open()) {
                write(engine, "in memory", round);
            }
            try (Engine engine = openOnDisk()) {
                assertEquals(round, read(engine, "in memory"));
                fill(engine);
                write(engine, "on disk", round);
            }
        }
        try (Engine engine = open()) {
            assertEquals("2", read(engine, "in memory"));
            assertEquals("2", read(engine, "on disk"));
            assertEquals(102, engine.keyspace().state().keys(0));
        }
    }

    @Test
    void aStoreThatTheWalHasLeftBehindIsRefusedWithTheEngineOfTheData() throws IOException {
        openOnDisk().close();
        try (Engine engine = open()) {
            write(engine, "precious", "1");
            fill(engine);
        }
        IOException refusal = assertThrows(IOException.class, this::openOnDisk);
        assertTrue(refusal.getMessage().contains("start with engine memory"), refusal.getMessage());
        try (Engine engine = open()) {
            assertEquals("1", read(engine, "precious"));
        }
    }

    /** Release 1.5 keeps the image when it returns to the default engine. */
    @Test
    void anImageThatTheWalHasLeftBehindIsRefusedWithTheEngineOfTheData() throws IOException {
        openOnDisk().close();
        open().close();
        Path image = data().resolve("gen-000001").resolve("image");
        byte[] outdated = Files.readAllBytes(image);
        try (Engine engine = openOnDisk()) {
            write(engine, "precious", "1");
            fill(engine);
        }
        Files.write(image, outdated);
        IOException refusal = assertThrows(IOException.class, this::open);
        assertTrue(refusal.getMessage().contains("start with engine rocksdb"), refusal.getMessage());
        openOnDisk().close();
        try (Engine engine = open()) {
            assertEquals("1", read(engine, "precious"));
        }
    }

    @Test
    void rowsSurviveAnyNumberOfIdChanges() throws IOException {
        try (Engine engine = open()) {
            fill(engine);
            write(engine, "precious", "1");
            for (int i = 0; i < 3; i++) {
                engine.follow();
                engine.promote();
            }
            engine.renewIdentity();
        }
        try (Engine engine = open()) {
            assertEquals("1", read(engine, "precious"));
            assertEquals(101, engine.keyspace().state().keys(0));
        }
    }

    @Test
    void imageAheadOfTheWalContinuesUnderANewId() throws IOException {
        Path wal = data().resolve("gen-000001").resolve("wal");
        Path before = directory.resolve("before");
        String id;
        long offset;
        try (Engine engine = open()) {
            fill(engine);
            Wal.require(engine.wal()).sync();
            LiveDirectory.copy(wal, before);
            write(engine, "precious", "1");
            engine.keepRows();
            id = engine.identity().id();
            offset = engine.offset();
        }
        LocalFiles.deleteRecursively(wal);
        Files.move(before, wal); // the power failed, and the disk had said that more was synced than was
        try (Engine engine = open()) {
            assertEquals("1", read(engine, "precious"));
            assertEquals(offset, engine.offset());
            engine.beginHistory();
            assertNotEquals(id, engine.identity().id());
            assertEquals(
                    List.of(new WalIdentity.Former(id, offset)),
                    engine.identity().formers());
            write(engine, "more", "2");
        }
        try (Engine engine = open()) {
            assertEquals("2", read(engine, "more"));
        }
    }

    @Test
    void promotionKeepsAppliedWritesIfTheWalCannotBeReplayed() throws IOException {
        try (Engine engine = open()) {
            fill(engine);
            engine.follow();
            ReplicaWalWriter intake = engine.intake(engine::isReplica);
            String units = "*3\r\n$3\r\nSET\r\n$8\r\nprecious\r\n$1\r\n1\r\n*1\r\n$7\r\nSTRANGE\r\n";
            intake.append(ByteBuffer.wrap(units.getBytes(US_ASCII)), 0);
            while (engine.applier().runOnce(10)) {
                // one piece after another
            }
            engine.promote();
            write(engine, "more", "2");
        }
        try (Engine engine = open()) {
            assertEquals("1", read(engine, "precious"));
            assertEquals("2", read(engine, "more"));
            assertEquals(102, engine.keyspace().state().keys(0));
        }
    }

    @Test
    void corruptImageIsRefusedByName() throws IOException {
        try (Engine engine = open()) {
            fill(engine);
        }
        Path image = data().resolve("gen-000001").resolve("image");
        byte[] whole = Files.readAllBytes(image);
        for (int at = 0; at < whole.length; at += 97) {
            byte[] damaged = whole.clone();
            damaged[at] ^= 4;
            refuses(image, damaged);
            refuses(image, Arrays.copyOf(whole, at));
        }
        Files.delete(image);
        IOException refused = assertThrows(IOException.class, this::open);
        assertTrue(String.valueOf(refused.getMessage()).contains(image.toString()), refused.getMessage());
        Files.write(image, whole);
        open().close();
    }

    private void refuses(Path image, byte[] content) throws IOException {
        Files.write(image, content);
        CorruptStoreException refused = assertThrows(CorruptStoreException.class, this::open);
        assertTrue(String.valueOf(refused.getMessage()).contains(image.toString()), refused.getMessage());
    }

    @Test
    void isAsDocumented() throws IOException {
        byte[] key = {'k'};
        MemoryRowStore store = new MemoryRowStore();
        RowBatch rowBatch = store.newBatch();
        rowBatch.putMeta(KeyHash.of(0, key), 0, key, HexFormat.of().parseHex("100168656c6c6f"));
        store.write(rowBatch);
        new Image(directory, directory.resolve("temporary"), -1).write(store, 0, () -> {});
        FormatPage.assertDocumented("image", Files.readAllBytes(directory.resolve("image")));
    }

    @Test
    void unfinishedImagesAreDeleted() throws IOException {
        open().close();
        Files.writeString(data().resolve("temp-gen-000001.image"), "what a crash left");
        open().close();
        try (Stream<Path> files = Files.list(data())) {
            assertFalse(files.anyMatch(file -> file.getFileName().toString().startsWith("temp-")));
        }
    }

    /** Earlier versions had the rows in the dump file alone. */
    @Test
    void walWithoutImageIsReplayedOnADumpOfTheSameHistory() throws IOException {
        WalIdentity identity;
        long offset;
        try (Engine engine = open()) {
            fill(engine);
            identity = engine.identity();
            offset = engine.offset();
            write(engine, "late", "2");
        }
        Files.delete(data().resolve("gen-000001").resolve("image"));
        SnapshotSource ofAnother = dump("f".repeat(40), offset);
        assertThrows(IOException.class, () -> open(ofAnother));
        SnapshotSource tooOld = dump(identity.id(), 0);
        assertThrows(IOException.class, () -> open(tooOld));
        try (Engine engine = open(dump(identity.id(), offset))) {
            assertEquals("1", read(engine, "precious"));
            assertEquals("2", read(engine, "late"));
        }
        try (Engine engine = open()) {
            assertEquals("1", read(engine, "precious"), "the dump is not needed any more");
        }
    }

    /** What a replica received stands at the position of its primary, which may be 0 in spite of all the data. */
    @Test
    void walFromOffsetZeroDoesNotReplaceAMissingImage() throws IOException {
        try (Engine engine = open()) {
            engine.follow();
            try (Staging staging = engine.stage("a".repeat(40), 0)) {
                staging.sink().string(0, "precious".getBytes(US_ASCII), -1, "1".getBytes(US_ASCII));
                assertTrue(engine.install(staging, null, Discarded.MAYBE_ACKNOWLEDGED, () -> true));
            }
        }
        Path image = data().resolve("gen-000002").resolve("image");
        byte[] whole = Files.readAllBytes(image);
        Files.delete(image);
        IOException refused = assertThrows(IOException.class, this::open);
        assertTrue(String.valueOf(refused.getMessage()).contains("start with replicaof"), refused.getMessage());
        Files.write(image, whole);
        try (Engine engine = open()) {
            assertEquals("1", read(engine, "precious"));
            engine.promote();
        }
        Files.delete(image);
        refused = assertThrows(IOException.class, this::open);
        assertTrue(String.valueOf(refused.getMessage()).contains(image.toString()), refused.getMessage());
    }

    @Test
    void replicaWithoutImageStartsEmptyForAFullResync() throws IOException {
        try (Engine engine = open()) {
            fill(engine);
            engine.follow();
        }
        Files.delete(data().resolve("gen-000001").resolve("image"));
        assertThrows(IOException.class, this::open);
        SnapshotSource primary = new SnapshotSource() {
            @Override
            public @Nullable Position load(EntrySink sink) {
                return null;
            }

            @Override
            public boolean hasPrimary() {
                return true;
            }
        };
        try (Engine engine = open(primary)) {
            assertEquals(0, engine.keyspace().state().keys(0));
            assertEquals(0, engine.offset());
        }
    }

    private static SnapshotSource dump(String id, long offset) {
        return (EntrySink sink) -> {
            sink.string(0, "precious".getBytes(US_ASCII), -1, "1".getBytes(US_ASCII));
            return new SnapshotSource.Position(id, offset, 0);
        };
    }
}
