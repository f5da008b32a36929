package io.cairn.server.persistence;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.Engine;
import io.cairn.engine.SimpleCommands;
import io.cairn.engine.directory.EngineOptions;
import io.cairn.platform.time.Clock;
import io.cairn.server.config.Configuration;
import io.cairn.server.config.Directives;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SaveCommandsTest {
    /** A limit on threads may be reached for a moment; a server that ends waits for the save under way. */
    @Test
    void saveThatGetsNoThreadIsNotInProgress(@TempDir Path directory) throws IOException {
        Configuration configuration = new Configuration();
        configuration.note(Directives.DIR, directory.toString());
        EngineOptions options = EngineOptions.defaults(directory.resolve("data"));
        try (Engine engine = Engine.open(options, new SimpleCommands())) {
            SaveCommands saves = new SaveCommands(engine, new DumpFile(configuration, Clock.SYSTEM), work -> {
                throw new OutOfMemoryError("unable to create native thread");
            });
            saves.saveAsDue();
            assertFalse(saves.isInProgress());
            assertTrue(saves.lastFailed());
            saves.saveAtEnd();
            assertTrue(Files.exists(directory.resolve("dump.rdb")));
            assertFalse(saves.lastFailed());
        }
    }
}
