package io.cairn.engine.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.DataDirectory;
import io.cairn.engine.directory.EngineOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StartupCheckTest {
    @TempDir
    private Path temporary;

    private String look() throws IOException {
        Path directory = temporary.resolve("data");
        try (DataDirectory data = DataDirectory.open(EngineOptions.defaults(directory))) {
            return StartupCheck.start(data, EngineOptions.defaults(directory)).await();
        }
    }

    @Test
    void findsCompleteGenerationAndCreatesNoMissingFiles() throws IOException {
        Path directory = temporary.resolve("data");
        assertNull(look());
        Engine.open(EngineOptions.defaults(directory), new SimpleCommands()).close();
        assertEquals("gen-000001", look());

        Path store = directory.resolve("gen-000001/store");
        Path aside = temporary.resolve("aside");
        Files.move(store, aside);
        assertNull(look());
        assertFalse(Files.exists(store));
        Files.move(aside, store);

        Path wal = directory.resolve("gen-000001/wal");
        Files.move(wal, aside);
        assertNull(look());
        assertFalse(Files.exists(wal));
        Files.move(aside, wal);
        assertEquals("gen-000001", look());
    }
}
