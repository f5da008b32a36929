package io.cairn.engine.replay;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.entry.ByteText;
import io.cairn.engine.entry.ValueType;
import io.cairn.engine.keyspace.Encoding;
import io.cairn.engine.keyspace.KeyHash;
import io.cairn.engine.keyspace.MetaRow;
import io.cairn.engine.recovery.SnapshotSource;
import io.cairn.engine.resp.ProtocolException;
import io.cairn.engine.resp.RequestEncoder;
import io.cairn.engine.rows.DiskStore;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.WantedKey;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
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
        try (Engine engine = Engine.open(EngineOptions.defaults(directory), executor, SnapshotSource.NONE)) {
            RowBatch rows = engine.keyspace().store().newBatch();
            for (int i = 0; i < KEYS; i++) {
                rows.putMeta(
                        KeyHash.of(0, key(i)),
                        0,
                        key(i),
                        MetaRow.of(ValueType.STRING, Encoding.RAW, false, MetaRow.NO_EXPIRY, new byte[500]));
                log.writeBytes(RequestEncoder.encode(command, "k" + i, "v".repeat(150)));
            }
            log.writeBytes(ByteText.bytes("*invalid\r\n"));
            engine.keyspace().store().write(rows);
            engine.keyspace().flush();
        }
        try (Engine engine = Engine.open(EngineOptions.defaults(directory), executor, SnapshotSource.NONE);
                WalCommands reader = CommandLookaheadTest.reader(log.toByteArray(), 10_000)) {
            DiskStore store = engine.keyspace().diskStore();
            KeyWindow window = new KeyWindow(engine.context(), executor, reader, null);
            assertFalse(window.isDue(false));
            for (int i = 0; i < KEYS; i++) {
                if (window.isDue(i == 0)) {
                    window.load(0, hasHints);
                }
                assertArrayEquals(key(i), reader.next()[1]);
                assertEquals(loadsHeads, !store.isCold(new WantedKey(0, key(i), false)), "head " + i);
                assertEquals(loadsValues, !store.isCold(new WantedKey(0, key(i), true)), "value " + i);
            }
            assertThrows(ProtocolException.class, reader::next);
        }
    }

    private static byte[] key(int number) {
        return ByteText.bytes("k" + number);
    }
}
