package io.cairn.engine.rows.compaction;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowSink;
import io.cairn.engine.rows.bulk.BulkLoad;
import io.cairn.engine.rows.disk.RocksRowStore;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/** Tests the background conversion, recompression and merging of SST files, on a simulated clock. */
class RewriteTest {
    private static final int DOCUMENTS = 8000;
    private static final int OLD_FILES = 3;
    private static final int OLD_ROWS = 2500;

    @TempDir
    Path directory;

    private final RocksOptions options = options();
    private RocksRowStore store;
    private long nowMillis;
    private LongSupplier spareBytes = () -> Long.MAX_VALUE;

    private static RocksOptions options() {
        RocksOptions small = RocksOptions.small();
        RocksOptions defaults = RocksOptions.defaults();
        return new RocksOptions(
                small.blockCacheBytes(),
                0,
                16 << 20,
                small.backgroundJobs(),
                0,
                defaults.blockBytes(),
                defaults.compression(),
                small.directReads(),
                small.maxOpenFiles(),
                "",
                "");
    }

    @BeforeEach
    void open() {
        store = RocksRowStore.open(directory.resolve("rows"), options);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static byte[] noise(int number) {
        byte[] value = new byte[1000];
        new Random(number).nextBytes(value);
        return value;
    }

    /** A document that LZ4 shrinks to about 0.45 of its size. */
    private static byte[] json(int number) {
        Random random = new Random(number);
        StringBuilder text = new StringBuilder("{\"order\": " + number + ", \"lines\": [");
        for (int line = 0; line < 6; line++) {
            text.append("{\"id\": \"" + new UUID(random.nextLong(), 0) + "\", \"article\": " + random.nextInt(100_000)
                    + ", \"quantity\": " + random.nextInt(9) + ", \"currency\": \"EUR\", \"price\": "
                    + random.nextInt(100_000) / 100.0 + "}, ");
        }
        return text.append("]}").toString().getBytes(US_ASCII);
    }

    private static long put(RowSink sink, IntStream numbers, IntFunction<byte[]> values) {
        RowBatch batch = sink.newBatch();
        long bytes = 0;
        for (int number : numbers.toArray()) {
            byte[] value = values.apply(number);
            batch.put(Family.ROWS, key(number), value);
            bytes += value.length;
        }
        sink.write(batch);
        return bytes;
    }

    private void idle(int seconds) {
        for (int i = 0; i < seconds; i++) {
            nowMillis += 1000;
            store.compactions().runBackground(nowMillis, spareBytes);
        }
    }

    /** Overwrites a few rows of another column family, so often that the store is never idle. */
    private void busy(int periods, long periodMillis) {
        for (int i = 0; i < periods; i++) {
            RowBatch batch = store.newBatch();
            for (int row = 0; row < 30; row++) {
                batch.put(Family.SCORES, key(row), new byte[10_000]);
            }
            store.write(batch);
            nowMillis += periodMillis;
            store.compactions().runBackground(nowMillis, spareBytes);
        }
    }

    private long stat(String name) {
        return store.stats().get(name);
    }

    private void requireRows(int count, IntFunction<byte[]> values) {
        for (int i = 0; i < count; i += 7) {
            assertArrayEquals(values.apply(i), store.get(Family.ROWS, key(i), ReadMode.DISK));
        }
    }

    // ---- compression

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void jsonInRandomOrderTakesLessThanFourTenthsOfItsSize(boolean isBulkLoad) {
        long bytes = 0;
        if (isBulkLoad) {
            store.close();
            try (BulkLoad load = BulkLoad.begin(directory.resolve("loaded"), options)) {
                bytes = put(load, IntStream.range(0, DOCUMENTS).map(i -> i * 1009 % DOCUMENTS), RewriteTest::json);
                load.finish();
            }
            store = RocksRowStore.open(directory.resolve("loaded"), options);
        } else {
            for (int part = 0; part < 4; part++) {
                bytes += put(store, IntStream.iterate(part, i -> i < DOCUMENTS, i -> i + 4), RewriteTest::json);
                store.flush();
            }
        }
        idle(20);
        assertTrue(store.fileBytes() < 0.4 * bytes, store.fileBytes() + " of " + bytes);
        assertTrue(stat("uncompressed_bytes") > 2.5 * stat("compressed_bytes"));
        requireRows(DOCUMENTS, RewriteTest::json);

        List<String> files = store.files();
        idle(1000);
        assertEquals(files, store.files());
    }

    @Test
    void recompressesOnlyLongLivedFilesUnderWrites() {
        long bytes = put(store, IntStream.range(0, DOCUMENTS), RewriteTest::json);
        store.flush();
        busy(9, 60_000);
        assertTrue(store.fileBytes() > 0.4 * bytes, store.fileBytes() + " of " + bytes);
        busy(4, 60_000);
        assertTrue(store.fileBytes() < 0.4 * bytes, store.fileBytes() + " of " + bytes);
    }

    @Test
    void neverRewritesIncompressibleData() {
        for (int part = 0; part < 2; part++) {
            put(store, IntStream.iterate(part, i -> i < 4000, i -> i + 2), RewriteTest::noise);
            store.flush();
        }
        store.compactions().compactUrgently();
        List<String> files = store.files();
        idle(1000);
        assertEquals(files, store.files());
    }

    // ---- small files

    @Test
    void compactsSmallFilesThatDoNotOverlap() {
        for (int i = 0; i < 12; i++) {
            put(store, IntStream.of(i), RewriteTest::noise);
            store.compactions().compactUrgently();
        }
        assertTrue(store.files().size() >= 12);
        busy(12, 1000);
        assertTrue(store.files().size() <= 3, store.files()::toString);
        requireRows(12, RewriteTest::noise);
    }

    // ---- conversion

    /** Writes files with one filter and one index each, as earlier releases did. The last one stays in level 0. */
    private void writeOldLayout() throws RocksDBException {
        store.close();
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        try (BloomFilter filter = new BloomFilter(10);
                ColumnFamilyOptions old = new ColumnFamilyOptions();
                DBOptions database = new DBOptions();
                WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
                FlushOptions flush = new FlushOptions().setWaitForFlush(true)) {
            old.setTableFormatConfig(new BlockBasedTableConfig()
                    .setBlockSize(16 << 10)
                    .setFormatVersion(6)
                    .setFilterPolicy(filter));
            List<ColumnFamilyDescriptor> families = new ArrayList<>();
            for (Family family : Family.values()) {
                families.add(new ColumnFamilyDescriptor(family.columnFamily().getBytes(US_ASCII), old));
            }
            try (RocksDB db = RocksDB.open(database, directory.resolve("rows").toString(), families, handles)) {
                ColumnFamilyHandle rows = handles.get(Family.ROWS.id());
                for (int file = 0; file < OLD_FILES; file++) {
                    db.compactRange(rows);
                    for (int i = file * OLD_ROWS; i < (file + 1) * OLD_ROWS; i++) {
                        db.put(rows, unlogged, key(i), noise(i));
                    }
                    db.flush(flush, rows);
                }
                handles.forEach(ColumnFamilyHandle::close);
            }
        }
        open();
    }

    @Test
    void convertsOldFilesUnderWritesWithinTheFreeSpaceAndAcrossARestart() throws RocksDBException {
        writeOldLayout();
        spareBytes = () -> 1 << 20;
        busy(12, 1000);
        assertEquals(OLD_FILES, stat("pending_conversion_files"));

        store.close();
        open();
        int[] allowed = {1};
        spareBytes = () -> allowed[0]-- > 0 ? Long.MAX_VALUE : 0;
        busy(12, 1000);
        assertEquals(OLD_FILES - 1, stat("pending_conversion_files"));

        store.close();
        open();
        spareBytes = () -> Long.MAX_VALUE;
        busy(12, 1000);
        assertEquals(0, stat("pending_conversion_files"));
        assertEquals(0, stat("pending_conversion_bytes"));
        requireRows(OLD_FILES * OLD_ROWS, RewriteTest::noise);
        List<String> files = store.files();
        busy(12, 1000);
        assertEquals(files, store.files());
    }

    @Test
    void reportsACorruptOldFileAndKeepsAcceptingWrites() throws RocksDBException, IOException {
        writeOldLayout();
        LiveFileMetaData file = store.db().getLiveFilesMetaData().get(0);
        try (RandomAccessFile out = new RandomAccessFile(file.path() + file.fileName(), "rw")) {
            out.seek(100_000);
            out.write(new byte[16]);
        }
        busy(12, 1000);
        assertEquals(1, stat("pending_conversion_files"));
        assertEquals(
                Set.of(file.fileName().substring(1)), store.corruption().files().keySet());
        store.flush();
        assertNull(store.failure());
    }
}
