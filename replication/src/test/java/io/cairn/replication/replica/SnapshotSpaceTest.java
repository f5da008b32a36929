package io.cairn.replication.replica;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.EngineOptions;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotSpaceTest {
    private static final long TERABYTE = 1L << 40;

    @TempDir
    private Path directory;

    /** The file is sparse, so its removal frees nothing and both snapshots are refused. */
    @Test
    void removesReplacedDataOnlyIfItsSizeWouldMakeEnoughSpace() throws IOException {
        EngineOptions options = EngineOptions.defaults(directory).inMemory(true);
        try (Engine engine = Engine.open(options, new SimpleCommands())) {
            Path saved = Files.createDirectory(directory.resolve("cut-off")).resolve("1-2-" + "a".repeat(40) + ".resp");
            try (RandomAccessFile file = new RandomAccessFile(saved.toFile(), "rw")) {
                file.setLength(TERABYTE);
            }
            engine.janitor().freeSpace().minFreeBytes(0);
            engine.janitor().tick();
            SnapshotSpace space = new SnapshotSpace(engine);
            long spare = engine.janitor().freeSpace().spareBytes();

            assertThrows(IOException.class, () -> space.require(spare + 2 * TERABYTE));
            assertTrue(Files.exists(saved));
            assertThrows(IOException.class, () -> space.require(spare + TERABYTE / 2));
            assertFalse(Files.exists(saved));
        }
    }
}
