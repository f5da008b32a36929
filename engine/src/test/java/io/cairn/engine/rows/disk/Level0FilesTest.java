package io.cairn.engine.rows.disk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowBatch;
import io.cairn.engine.rows.RowHash;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.rocks.RocksOptions;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/** Tests the layout of flushed files, and their merges within level 0. */
class Level0FilesTest {
    private static final int ROWS = 5000;
    private static final RocksOptions OPTIONS =
            RocksOptions.small().withRowCacheBytes(0).withWriteBufferBytes(16 << 20);

    @TempDir
    Path directory;

    private final Random random = new Random(1);
    private final byte[][] model = new byte[ROWS][];
    private RocksRowStore store;

    @BeforeEach
    void fill() {
        store = RocksRowStore.open(directory.resolve("rows"), OPTIONS);
        flush(IntStream.range(0, ROWS));
    }

    @AfterEach
    void close() {
        store.close();
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    /** Overwrites most of the rows, and deletes the others. */
    private void flush(IntStream numbers) {
        RowBatch batch = store.newBatch();
        numbers.distinct().forEach(number -> {
            model[number] = random.nextInt(10) == 0 ? null : new byte[1200];
            if (model[number] == null) {
                batch.delete(Family.EXPIRES, key(number));
            } else {
                random.nextBytes(model[number]);
                batch.put(Family.EXPIRES, key(number), model[number]);
            }
        });
        store.write(batch);
        store.flush();
    }

    private void flushSmallFiles(int count) {
        for (int i = 0; i < count; i++) {
            flush(random.ints(40, 0, 500));
        }
    }

    private List<LiveFileMetaData> files(Family family, boolean ofLevel0) {
        return store.db().getLiveFilesMetaData().stream()
                .filter(file ->
                        new String(file.columnFamilyName(), StandardCharsets.UTF_8).equals(family.columnFamily()))
                .filter(file -> (file.level() == 0) == ofLevel0)
                .toList();
    }

    private List<String> names(boolean ofLevel0) {
        return files(Family.EXPIRES, ofLevel0).stream()
                .map(LiveFileMetaData::fileName)
                .toList();
    }

    private static void check(RowView view, byte[][] rows) {
        for (int i = 0; i < ROWS; i++) {
            assertArrayEquals(rows[i], view.get(Family.EXPIRES, key(i), ReadMode.DISK));
        }
    }

    @Test
    void smallFlushesLeaveFewFilesAndDoNotRewriteTheBaseLevel() {
        List<String> base = names(false);
        flushSmallFiles(2);
        byte[][] before = model.clone();
        try (RowView checkpoint = store.checkpoint(directory.resolve("checkpoint"))) {
            for (int i = 0; i < 30; i++) {
                flushSmallFiles(1);
                store.compactions().mergeLevel0(Long.MAX_VALUE);
                assertTrue(names(true).size() <= 7, names(true).toString());
            }
            check(checkpoint, before);
        }
        store.close();
        store = RocksRowStore.open(directory.resolve("rows"), OPTIONS);

        assertEquals(base, names(false));
        check(store, model);
    }

    @Test
    void aLevel0ThatIsWorthItsCompactionIsLeftToRocksDb() {
        flush(IntStream.range(0, ROWS * 2 / 3));
        flushSmallFiles(5);
        store.compactions().mergeLevel0(Long.MAX_VALUE);
        assertEquals(2, names(true).size());

        flush(IntStream.range(0, ROWS / 2));
        flushSmallFiles(5);
        store.compactions().mergeLevel0(Long.MAX_VALUE);
        assertEquals(8, names(true).size());
    }

    @Test
    void tinyFlushesAreMergedBeyondTheSizeOfAMemtable() {
        store.close();
        store = RocksRowStore.open(directory.resolve("rows"), OPTIONS.withWriteBufferBytes(512 << 10));
        List<String> base = names(false);
        for (int i = 0; i < 60; i++) {
            flush(random.ints(40, 0, ROWS));
            store.compactions().mergeLevel0(Long.MAX_VALUE);
            assertTrue(names(true).size() <= 7, names(true).toString());
        }
        assertTrue(files(Family.EXPIRES, true).stream().anyMatch(file -> file.size() > 512 << 10));
        assertEquals(base, names(false));
        check(store, model);
    }

    @Test
    void furtherFilesAreMergedWhileACompactionWaits() throws RocksDBException {
        int trigger = 12;
        store.db()
                .setOptions(
                        store.db().getDefaultColumnFamily(),
                        MutableColumnFamilyOptions.builder()
                                .setDisableAutoCompactions(true)
                                .build());
        for (int i = 0; i < 2 * trigger; i++) {
            flushSmallFiles(1);
            store.compactions().mergeLevel0(Long.MAX_VALUE);
        }
        int files = files(Family.SYSTEM, true).size();
        assertTrue(files >= trigger && files < trigger + 4, files + " files");
    }

    @Test
    void nothingIsMergedOnAFullDiskOrDuringAShutdown() {
        flushSmallFiles(4);
        store.compactions().mergeLevel0(-1);
        store.compactions().mergeLevel0(100_000);
        assertEquals(4, names(true).size());
        store.compactions().mergeLevel0(1_000_000);
        assertEquals(1, names(true).size());

        flushSmallFiles(4);
        store.cancelCompactions();
        store.compactions().mergeLevel0(Long.MAX_VALUE);
        assertEquals(5, names(true).size());
    }

    @Test
    void aCorruptFileIsReportedAndDoesNotStopWrites() throws IOException {
        flushSmallFiles(4);
        LiveFileMetaData file = files(Family.EXPIRES, true).get(1);
        try (RandomAccessFile out = new RandomAccessFile(file.path() + file.fileName(), "rw")) {
            out.seek(10_000);
            out.write(new byte[16]);
        }
        store.compactions().mergeLevel0(Long.MAX_VALUE);

        assertEquals(
                Set.of(file.fileName().substring(1)), store.corruption().files().keySet());
        flushSmallFiles(1);
        assertNull(store.failure());
    }

    @Test
    void onlyFiltersAndIndexesThatAreSmallBesideTheBlockCacheAreWhole() throws RocksDBException {
        for (int keyBytes : new int[] {4, 4, 2000}) {
            RowBatch batch = store.newBatch();
            for (int i = 0; i < 2000; i++) {
                byte[] name = ByteBuffer.allocate(keyBytes).putInt(i).array();
                batch.putMeta(RowHash.of(0, name), 0, name, new byte[1000]);
            }
            store.write(batch);
            store.flush();
        }
        List<LiveFileMetaData> newestFirst = files(Family.META, true);

        assertTrue(indexPartitions(newestFirst.get(0)) > 0);
        assertEquals(0, indexPartitions(newestFirst.get(1)));
        assertTrue(indexPartitions(files(Family.META, false).get(0)) > 0);
        store.compactions().runBackground(0, () -> 0);
        assertEquals(0, store.stats().get("pending_conversion_files"));
    }

    private static long indexPartitions(LiveFileMetaData file) throws RocksDBException {
        try (Options options = new Options();
                SstFileReader reader = new SstFileReader(options)) {
            reader.open(file.path() + file.fileName());
            return reader.getTableProperties().getIndexPartitions();
        }
    }
}
