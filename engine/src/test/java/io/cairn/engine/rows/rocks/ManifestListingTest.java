package io.cairn.engine.rows.rocks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDBException;

/** Compares the listing with that of RocksDB, and so fails if an upgrade changes the format of the manifest. */
final class ManifestListingTest {
    private final Random random = new Random(1);

    @TempDir
    Path directory;

    @Test
    void followsFlushesCompactionsAndRestarts() throws RocksDBException {
        ManifestListing listing = new ManifestListing(directory, 0);
        for (int start = 0; start < 2; start++) {
            RocksDatabase database = RocksDatabase.open(directory, RocksOptions.small());
            try {
                for (int round = 1; round <= 8; round++) {
                    for (Family family : List.of(Family.META, Family.ROWS)) {
                        addFile(database, family, 2000 + random.nextInt(50_000));
                        if (round % 3 == 0) {
                            database.db().compactRange(database.handle(family));
                        }
                    }
                    database.db().pauseBackgroundWork();
                    for (Family family : Family.values()) {
                        assertSameFiles(database, family, Objects.requireNonNull(listing.list(database.db(), family)));
                    }
                    database.db().continueBackgroundWork();
                }
            } finally {
                database.close();
            }
        }
    }

    @Test
    void leavesShortKeysToRocksDb() throws RocksDBException {
        RocksDatabase database = RocksDatabase.open(directory, RocksOptions.small());
        try {
            addFile(database, Family.META, ManifestListing.MAX_KEY_BYTES);
            assertNull(new ManifestListing(directory, 0).list(database.db(), Family.META));
        } finally {
            database.close();
        }
    }

    /** The values of ROWS are long enough for a blob file. */
    private void addFile(RocksDatabase database, Family family, int keyBytes) throws RocksDBException {
        ColumnFamilyHandle handle = database.handle(family);
        for (int i = 0; i < 3; i++) {
            byte[] key = new byte[keyBytes];
            if (i > 0) {
                random.nextBytes(key);
                key[0] = (byte) i;
                key[ManifestListing.MAX_KEY_BYTES - 1] = -1;
            }
            database.db().put(handle, i == 0 ? new byte[20] : key, new byte[family == Family.ROWS ? 400_000 : 1]);
        }
        try (FlushOptions options = new FlushOptions().setWaitForFlush(true)) {
            database.db().flush(options, handle);
        }
    }

    private static void assertSameFiles(RocksDatabase database, Family family, List<LiveFile> found) {
        List<LiveFile> expected = new ArrayList<>();
        for (LevelMetaData level :
                database.db().getColumnFamilyMetaData(database.handle(family)).levels()) {
            level.files().forEach(file -> expected.add(LiveFile.of(level.level(), file)));
        }
        assertEquals(describe(expected), describe(found));
        for (int i = 0; i < found.size(); i++) {
            LiveFile file = found.get(i);
            assertTrue(Arrays.compareUnsigned(file.firstKey(), expected.get(i).firstKey()) <= 0);
            assertTrue(Arrays.compareUnsigned(file.lastKey(), expected.get(i).lastKey()) >= 0);
            assertTrue(Math.max(file.firstKey().length, file.lastKey().length) <= ManifestListing.MAX_KEY_BYTES);
        }
    }

    private static List<String> describe(List<LiveFile> files) {
        return files.stream()
                .map(file -> file.name() + " " + file.level() + " " + file.bytes() + " " + file.lastSequence())
                .toList();
    }
}
