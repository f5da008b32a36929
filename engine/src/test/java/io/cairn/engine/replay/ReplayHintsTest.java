package io.cairn.engine.replay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.TestClock;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.keyspace.hint.BlockLog;
import io.cairn.engine.keyspace.hint.HintBlock;
import io.cairn.engine.keyspace.hint.HintLog;
import io.cairn.engine.keyspace.hint.OldString;
import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.wal.Wal;
import io.cairn.wal.WalOptions;
import io.cairn.wal.WalReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica gets the hints of its primary, and a stream that may have been altered so that their data differs. */
class ReplayHintsTest {
    private static final int KEYS = 3000;

    private final SimpleCommands commands = new SimpleCommands();
    private boolean isInCluster;

    @TempDir
    private Path directory;

    private Engine open(String name, long rowCacheBytes) throws IOException {
        EngineOptions options = new EngineOptions(
                directory.resolve(name),
                false,
                true,
                16,
                WalOptions.defaults(),
                RocksOptions.small().withRowCacheBytes(rowCacheBytes),
                1 << 20,
                0,
                TestClock.following(() -> 1),
                EngineOptions::randomId,
                Limits.DEFAULT);
        return Engine.open(isInCluster ? options.inSlots() : options, commands);
    }

    private static HintLog hints(Engine engine) {
        return Objects.requireNonNull(engine.keyspace().hints());
    }

    /** Creates keys with a TTL, and overwrites them without one. */
    private void write(Engine primary) {
        CommittableBatch batch = new CommittableBatch(primary.context(), true);
        for (int i = 0; i < KEYS; i++) {
            commands.run(batch, 1, 0, "SET", "key" + i, "old", "PXAT", "77777777");
        }
        for (int i = 0; i < KEYS; i++) {
            if (i % 1100 == 0) {
                batch.commit();
            }
            commands.run(batch, 1, 0, "SET", "key" + i, "new");
        }
        batch.commit();
    }

    private void replicate(Engine replica, UnaryOperator<String> alteration) throws IOException {
        try (Engine primary = open("primary", 0);
                WalReader reader = Wal.require(primary.wal()).reader(0)) {
            write(primary);
            ByteBuffer stream = ByteBuffer.allocate((int) primary.offset());
            while (stream.hasRemaining()) {
                assertTrue(reader.read(stream) > 0);
            }
            replica.follow();
            assertTrue(replica.adopt(primary.identity(), () -> true));
            ReplicaWalWriter writer = replica.intake(() -> true);
            writer.append(
                    StandardCharsets.US_ASCII.encode(
                            alteration.apply(new String(stream.array(), StandardCharsets.US_ASCII))),
                    0);
            BlockLog<HintBlock>.Cursor blocks = hints(primary).after(0);
            for (HintBlock block = blocks.peek(); block != null; block = blocks.peek()) {
                writer.hints(block.bytes());
                blocks.advance();
            }
            while (replica.applier().runOnce(10_000)) {
                // Each call applies one chunk.
            }
            assertTrue(hints(replica).bytes() > 0);
            assertEquals(primary.offset(), replica.applied());
            assertEquals(KEYS, replica.keyspace().state().allKeys());
            assertEquals(0, replica.keyspace().state().allExpires());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void usesTheHintsOfAllFullBlocks(boolean inCluster) throws IOException {
        isInCluster = inCluster;
        try (Engine replica = open("replica", 0)) {
            replicate(replica, stream -> stream);
            assertTrue(
                    hints(replica).used() > KEYS - 500, "used " + hints(replica).used());
        }
    }

    /** The cases are a missing key, other expiry times, and other commands. */
    @ParameterizedTest
    @CsvSource({"key500(?=\\s+.3\\s+old), key501", "77777777, 77777778", "new, wen"})
    void usesNoHintIfTheDataDiffers(String pattern, String replacement) throws IOException {
        try (Engine replica = open("replica", 0)) {
            replicate(replica, stream -> stream.replaceAll(pattern, replacement));
            assertEquals(0, hints(replica).used());
            assertTrue(hints(replica).isContradicted());
        }
        try (Engine restarted = open("replica", 0)) {
            assertTrue(hints(restarted).isContradicted());
        }
    }

    @Test
    void believesNoHintForAKeyThatTheFilterProvesAbsent() throws IOException {
        byte[] key = {'k'};
        try (Engine engine = open("node", 16 << 20)) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            batch.begin(1);
            boolean isRefused = batch.tryLock(0, key) && !batch.assume(0, key, new OldString(false, -1));
            batch.abandon();
            assertTrue(isRefused);
        }
    }

    @Test
    void indexesTheNewExpiryTimeEvenIfAWrongHintHasTheSame() throws IOException {
        byte[] key = {'k'};
        try (Engine engine = open("node", 0)) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            commands.run(batch, 1, 0, "SET", "k", "old", "PXAT", "77777778");
            batch.commit();
            batch.begin(1);
            assertTrue(batch.tryLock(0, key) && batch.assume(0, key, new OldString(false, 77777777)));
            commands.run(batch, 1, 0, "SET", "k", "new", "PXAT", "77777777");
            batch.commit();
            byte[] entry = SystemRows.expiry(77777777, engine.keyspace().state().namespace(0), key);
            assertTrue(engine.keyspace().store().get(Family.EXPIRES, entry, ReadMode.DISK) != null);
        }
    }

    @Test
    void aDivergedNodeNeitherUsesNorRecordsHints() throws IOException {
        try (Engine replica = open("replica", 0)) {
            replica.keyspace().divergence().skip(0, "incr", "an error");
            replicate(replica, stream -> stream);
            assertEquals(0, hints(replica).used());
            replica.promote();
            long bytes = hints(replica).bytes();
            write(replica);
            assertEquals(bytes, hints(replica).bytes());
        }
    }

    @Test
    void aNodeWhoseRowsAreCachedNeitherUsesNorRecordsHints() throws IOException {
        try (Engine replica = open("replica", 16 << 20)) {
            replicate(replica, stream -> stream);
            assertEquals(0, hints(replica).used());
            assertFalse(hints(replica).isContradicted());
            replica.promote();
            long bytes = hints(replica).bytes();
            write(replica);
            assertEquals(bytes, hints(replica).bytes());
        }
    }
}
