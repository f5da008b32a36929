package io.cairn.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.batch.CommittableBatch;
import io.cairn.engine.types.Libraries;
import io.cairn.replication.quorum.VoterState;
import io.cairn.testing.Seeded;
import io.cairn.wal.SyncPolicy;
import io.cairn.wal.Wal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the stored state of the failover protocol, and the detection of a lost tail at startup. */
class EngineNodeTest {
    private static final VoterState STATE = VoterState.parse("g 4:c 3:a/7/1:a,b - 0 127.0.0.1:6379");

    @TempDir
    private Path directory;

    private String bootId = "first";
    private Engine engine;
    private EngineNode node;

    @BeforeEach
    void open() throws IOException {
        EngineOptions defaults = EngineOptions.defaults(directory).inMemory(true);
        EngineOptions options = new EngineOptions(
                directory,
                true,
                true,
                defaults.databases(),
                defaults.wal().withBootId(() -> bootId),
                defaults.rocks(),
                defaults.replayBytesMax(),
                0,
                defaults.clock(),
                defaults.newId(),
                defaults.limits());
        engine = Engine.open(options, new SimpleCommands());
        node = new EngineNode(engine, () -> QuorumSettings.DEFAULTS);
        node.load();
        node.save(STATE);
    }

    @AfterEach
    void close() throws IOException {
        engine.close();
    }

    private VoterState restart(String nextBootId) throws IOException {
        engine.close();
        bootId = nextBootId;
        engine = Engine.open(engine.options(), new SimpleCommands());
        node = new EngineNode(engine, () -> QuorumSettings.DEFAULTS);
        return node.load();
    }

    @Test
    void keepsIdAndTailAfterAProcessCrashButNotAfterAReboot() throws IOException {
        String id = node.id();
        assertEquals(STATE, restart("first"));
        assertEquals(id, node.id());
        assertEquals(STATE.withLostTail(), restart("second"));
        assertEquals(STATE.withLostTail(), restart("second"), "after a start that stored nothing");
        node.refresh();
        assertEquals(STATE.withLostTail(), restart("second"));
    }

    @Test
    void isWrittenAfterARestartAlthoughAllKeysWereDeleted() throws IOException {
        restart("first");
        assertTrue(node.isUnwritten());
        for (String[] command : List.of(new String[] {"SET", "key", "value"}, new String[] {"DEL", "key"})) {
            CommittableBatch batch = new CommittableBatch(engine.context(), true);
            new SimpleCommands().run(batch, 0, 0, command);
            batch.commit();
        }
        restart("first");
        assertTrue(node.isEmpty());
        assertFalse(node.isUnwritten());
    }

    @Test
    void isWrittenWithALibraryThatItsWalDoesNotShow() {
        byte[] code = "#!lua name=library\nreturn".getBytes(StandardCharsets.US_ASCII);
        engine.keyspace().maintain(rows -> Libraries.load(rows, code));
        assertFalse(node.isUnwritten());
    }

    @Test
    void keepsTheTailAcrossARebootAfterACleanShutdown() throws IOException {
        node.close();
        assertEquals(STATE, restart("second"));
    }

    @Test
    void keepsTheTailAcrossARebootUnderAppendfsyncAlways() throws IOException {
        Wal.require(engine.wal()).policy(SyncPolicy.ALWAYS);
        node.refresh();
        assertFalse(restart("second").mayHaveLostTail());
    }

    @Test
    void distrustsADirectoryWithoutItsMarker() throws IOException {
        node.close();
        Files.delete(directory.resolve("quorum.id"));
        assertTrue(restart("first").mayHaveLostTail());
    }

    @Test
    void keepsTheTailWhenPermissionsChange() throws IOException {
        node.close();
        changePermissionsLater();
        assertEquals(STATE, restart("second"));
    }

    /** Repeats chmod until the file system's clock has advanced. */
    private void changePermissionsLater() throws IOException {
        Path file = directory.resolve("quorum");
        Object before = Files.getAttribute(file, "unix:ctime");
        while (before.equals(Files.getAttribute(file, "unix:ctime"))) {
            for (Path each : List.of(file, directory.resolve("quorum.id"))) {
                Files.setPosixFilePermissions(each, PosixFilePermissions.fromString("rw-rw----"));
            }
        }
    }

    @Test
    void distrustsADirectoryThatWasOverwrittenWithAnEarlierCopy() throws IOException {
        Path file = directory.resolve("quorum");
        byte[] earlier = Files.readAllBytes(file);
        changePermissionsLater();
        node.close();
        Files.write(file, earlier);
        assertTrue(restart("first").mayHaveLostTail());
    }

    @Test
    void givesACopyOfTheDirectoryANewId() throws IOException {
        String id = node.id();
        node.close();
        Path marker = directory.resolve("quorum.id");
        Files.copy(Files.move(marker, directory.resolve("original")), marker);
        assertEquals(STATE.withLostTail(), restart("first"));
        assertNotEquals(id, node.id());
    }

    @Seeded(runs = 1, longRuns = 20)
    void rejectsACorruptOrNewerFile(long seed) throws IOException {
        Random random = new Random(seed);
        Path file = directory.resolve("quorum");
        byte[] valid = Files.readAllBytes(file);
        for (int i = 0; i < 200; i++) {
            byte[] damaged = valid.clone();
            damaged[random.nextInt(damaged.length)] ^= (byte) (1 + random.nextInt(255));
            Files.write(file, damaged);
            assertThrows(IOException.class, node::load);
        }
        Files.writeString(file, "cairn-quorum 2\n");
        assertTrue(String.valueOf(assertThrows(IOException.class, node::load).getMessage())
                .contains("has format 2"));
    }
}
