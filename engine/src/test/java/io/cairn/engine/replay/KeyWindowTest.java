package io.cairn.engine.replay;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.WantedKey;
import io.cairn.platform.heap.HeapLimit;
import io.cairn.wal.Wal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A window caches what its commands will read and no more, and consumes none of them. */
class KeyWindowTest {
    private static final int KEYS = 3 * KeyWindow.MIN_KEYS;

    @ParameterizedTest
    @CsvSource({"APPEND, false, true, true", "SET, false, true, false", "SET, true, false, false"})
    void loadsHeadsAndTheValuesThatAreRead(
            String command, boolean hasHints, boolean loadsHeads, boolean loadsValues, @TempDir Path directory)
            throws IOException {
        SimpleCommands executor = new SimpleCommands();
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        createKeys(directory);
        for (int i = 0; i < KEYS; i++) {
            log.writeBytes(RequestEncoder.encode(command, "k" + i, "v".repeat(150)));
        }
        log.writeBytes(ByteText.bytes("*invalid\r\n"));
        try (Engine engine = Engine.open(EngineOptions.defaults(directory), executor);
                WalCommands reader = CommandLookaheadTest.reader(log.toByteArray(), 10_000)) {
            DiskStore store = engine.keyspace().diskStore();
            KeyWindow window = new KeyWindow(engine.context(), executor, reader, null);
            assertFalse(window.isDue(false));
            for (int i = 0; i < KEYS; i++) {
                if (window.isDue(i == 0)) {
                    window.load(0, hasHints);
                }
                assertArrayEquals(key(i), reader.next()[1]);
                assertEquals(loadsHeads, !store.cold().isCold(new WantedKey(0, key(i), false)), "head " + i);
                assertEquals(loadsValues, !store.cold().isCold(new WantedKey(0, key(i), true)), "value " + i);
            }
            assertThrows(ProtocolException.class, reader::next);
        }
    }

    @Test
    void longCommandsInTheWalDoNotShrinkTheWindow(@TempDir Path directory) throws IOException {
        int count = 2 * KeyWindow.MIN_KEYS;
        createKeys(directory);
        SimpleCommands executor = new SimpleCommands();
        try (Engine engine = Engine.open(EngineOptions.defaults(directory), executor)) {
            long start = engine.offset();
            engine.follow();
            ReplicaWalWriter writer = engine.intake(() -> true);
            for (int i = 0; i < count; i++) {
                writer.append(ByteBuffer.wrap(RequestEncoder.encode("APPEND", "k" + i, "v".repeat(10_000))), 0);
            }
            try (WalCommands reader = WalCommands.of(Wal.require(engine.wal()).reader(start))) {
                assertTrue(reader.backlogBytes() > HeapLimit.REPLAY_WINDOW.bytes());
                WantedKey last = new WantedKey(0, key(count - 1), true);
                assertTrue(engine.keyspace().diskStore().cold().isCold(last));
                new KeyWindow(engine.context(), executor, reader, null).load(0, false);
                assertFalse(engine.keyspace().diskStore().cold().isCold(last));
                assertEquals(0, reader.upcoming().remaining());
                assertArrayEquals(key(0), reader.next()[1]);
            }
        }
    }

    private static void createKeys(Path directory) throws IOException {
        try (Engine engine = Engine.open(EngineOptions.defaults(directory), new SimpleCommands())) {
            RowBatch rows = engine.keyspace().store().newBatch();
            for (int i = 0; i < KEYS; i++) {
                rows.putMeta(
                        KeyHash.of(0, key(i)),
                        0,
                        key(i),
                        MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, new byte[500]));
            }
            engine.keyspace().store().write(rows);
            engine.keyspace().flush();
        }
    }

    private static byte[] key(int number) {
        return ByteText.bytes("k" + number);
    }
}
