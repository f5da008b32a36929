package io.cairn.engine.rows.cold;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.cairn.engine.rows.Phase;
import io.cairn.engine.rows.PointReaderState;
import io.cairn.engine.rows.Priorities;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks when the point reader starts. */
class PointReaderKeeperTest {
    @Test
    void waitsForAShortBacklogButNotForALongOne(@TempDir Path directory) {
        RocksOptions options = ModelledStore.options(1 << 20, 4096, RocksOptions.Compression.LZ4, 256, "");
        try (RocksRowStore store = RocksRowStore.open(directory, options)) {
            store.obey(() -> new Priorities(Phase.CATCHING_UP, true, true, false));
            store.reviewCaches(0);
            assertEquals(PointReaderState.STARTING, store.cold().pointReaderState());

            store.obey(() -> new Priorities(Phase.CATCHING_UP, false, true, false));
            store.reviewCaches(0);
            assertNotEquals(PointReaderState.STARTING, store.cold().pointReaderState());
        }
    }
}
