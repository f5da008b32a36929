package io.cairn.engine;

import io.cairn.engine.directory.EngineOptions;
import io.cairn.engine.keyspace.Limits;
import io.cairn.engine.rows.rocks.RocksOptions;
import io.cairn.platform.time.Clock;
import io.cairn.wal.WalOptions;
import java.nio.file.Path;

/**
 * Engine options for tests. They require no free disk space.
 *
 * <p><i>Immutable.</i>
 */
public final class TestOptions {
    private TestOptions() {}

    /** Returns options with a WAL, 16 databases and small RocksDB buffers. */
    public static EngineOptions small(Path directory, boolean memory, WalOptions wal, Clock clock) {
        return new EngineOptions(
                directory,
                memory,
                true,
                16,
                wal,
                RocksOptions.small(),
                1 << 20,
                0,
                clock,
                EngineOptions::randomId,
                Limits.DEFAULT);
    }
}
