package io.cairn.engine.rows.rocks;

import static io.cairn.testing.Latin1.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.cairn.engine.rows.Family;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;

class KeyRangesTest {
    private static final int KEYS = 5000;

    @TempDir
    Path directory;

    private RocksDatabase database;

    @BeforeEach
    void open() {
        database = RocksDatabase.open(directory, RocksOptions.small().withWriteBufferBytes(8 << 20));
    }

    @AfterEach
    void close() {
        database.close();
    }

    @Test
    void dividesOverlappingFilesEvenly() throws RocksDBException {
        write("key:000");
        List<byte[]> boundaries = KeyRanges.boundaries(database, Family.ROWS, new byte[0], null, 4);
        assertEquals(3, boundaries.size());
        for (int part = 1; part < 4; part++) {
            byte[] boundary = boundaries.get(part - 1);
            long keysBefore = IntStream.range(0, KEYS)
                    .filter(key -> Arrays.compareUnsigned(bytes("key:000" + key), boundary) < 0)
                    .count();
            assertEquals(KEYS * part / 4.0, (double) keysBefore, KEYS / 40.0);
        }
        assertEquals(List.of(), KeyRanges.boundaries(database, Family.ROWS, bytes("key:00011"), bytes("key:00012"), 4));
    }

    @Test
    void leavesKeysWithAVeryLongCommonPrefixInOnePart() throws RocksDBException {
        write("k".repeat(100));
        assertEquals(List.of(), KeyRanges.boundaries(database, Family.ROWS, new byte[0], null, 4));
    }

    private void write(String prefix) throws RocksDBException {
        Random random = new Random(1);
        byte[] value = new byte[1000];
        try (FlushOptions flush = new FlushOptions()) {
            for (int file = 0; file < 2; file++) {
                for (int key = file; key < KEYS; key += 2) {
                    random.nextBytes(value);
                    database.db().put(database.handle(Family.ROWS), bytes(prefix + key), value);
                }
                database.db().flush(flush, database.handles());
            }
        }
    }
}
