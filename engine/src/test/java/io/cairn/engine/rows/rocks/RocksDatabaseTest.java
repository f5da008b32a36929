package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.CorruptStoreException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RocksDatabaseTest {
    @TempDir
    Path directory;

    @Test
    void fileThatACompactionReplacesDuringTheCheckIsNotMissing() {
        Iterator<List<String>> listings =
                List.of(List.of("000061.sst"), List.of("000062.sst")).iterator();
        RocksDatabase.requireFiles(directory, listings::next);
        assertFalse(listings.hasNext());
    }

    @Test
    void liveFileThatDoesNotExistIsMissing() {
        CorruptStoreException failure = assertThrows(
                CorruptStoreException.class, () -> RocksDatabase.requireFiles(directory, () -> List.of("000061.sst")));
        assertTrue(failure.getMessage().contains("is missing the file 000061.sst"), failure.getMessage());
    }
}
