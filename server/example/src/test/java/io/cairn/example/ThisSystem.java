package io.cairn.example;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the {@link Scenarios} on macOS, Windows or Alpine. It runs only with {@code -Dit.test=ThisSystem}. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class ThisSystem {
    @TempDir
    Path directory;

    @Test
    void defaultEngineWorks() throws Exception {
        new Scenarios(directory, "rocksdb").run();
    }

    @Test
    void memoryEngineWorks() throws Exception {
        new Scenarios(directory, "memory").run();
    }
}
