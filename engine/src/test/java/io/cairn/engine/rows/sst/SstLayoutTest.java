package io.cairn.engine.rows.sst;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.sst.SampleFile.Format;
import io.cairn.testing.MemoryTempDir;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ChecksumType;
import org.rocksdb.CompressionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.IndexType;
import org.rocksdb.Options;
import org.rocksdb.Snapshot;

/** Compares the parser with files that RocksDB has written. */
final class SstLayoutTest {
    @TempDir(factory = MemoryTempDir.class)
    Path directory;

    static List<Format> formats() {
        return Format.all();
    }

    /** Returns rows whose keys are often prefixes of each other, and whose values can be compressed. */
    static NavigableMap<byte[], byte[]> rows(Random random, int count) {
        NavigableMap<byte[], byte[]> rows = SampleFile.noRows();
        while (rows.size() < count) {
            byte[] value = new byte[random.nextInt(random.nextInt(30) == 0 ? 2_000 : 60)];
            Arrays.fill(value, (byte) random.nextInt());
            rows.put(key(random), random.nextInt(8) == 0 ? SampleFile.DELETED : value);
        }
        return rows;
    }

    static byte[] key(Random random) {
        byte[] letters = {0, 1, 0x7F, (byte) 0x80, (byte) 0xFF};
        byte[] key = new byte[1 + random.nextInt(random.nextInt(20) == 0 ? 300 : 9)];
        for (int at = 0; at < key.length; at++) {
            key[at] = letters[random.nextInt(letters.length)];
        }
        return key;
    }

    @ParameterizedTest
    @MethodSource("formats")
    void findsEveryRowAndNoOther(Format format) throws Exception {
        Random random = new Random(formats().indexOf(format));
        NavigableMap<byte[], byte[]> rows = rows(random, 1_000);
        try (SampleFile file = new SampleFile(SampleFile.write(directory, format, rows))) {
            SstLayout layout = file.layout;
            SstLayout.Part filter = Objects.requireNonNull(layout.filter());
            assertEquals(format.isPartitioned(), filter.isPartitioned());
            assertEquals(format.isPartitioned(), layout.index().isPartitioned());
            assertEquals(format.hasOldVersions(), layout.indexKind() == BlockCursor.Kind.INTERNAL_INDEX);
            assertNull(layout.rangeTombstones());
            BlockHandle first = Objects.requireNonNull(file.dataBlock(rows.firstKey()));
            boolean isCompressed = format.compression() != CompressionType.NO_COMPRESSION;
            assertEquals(isCompressed, Decompressor.isCompressed(file.bytes, 0, (int) first.bytes()));
            if (!isCompressed) {
                assertEquals(format.hasHashIndex(), file.bytes.getInt((int) first.bytes() - Integer.BYTES) < 0);
            }
            long dataBytes =
                    Objects.requireNonNull(file.dataBlock(rows.lastKey())).end();
            assertEquals(
                    (double) (layout.index().block().end() - dataBytes), (double) layout.filterAndIndexBytes(), 200);

            rows.forEach((key, value) -> {
                assertArrayEquals(value, file.get(key));
                assertEquals(value == SampleFile.DELETED, file.get(key) == SampleFile.DELETED);
                for (byte[] other : List.of(key(random), Arrays.copyOf(key, key.length + 1))) {
                    assertArrayEquals(rows.get(other), file.get(other));
                }
            });
        }
    }

    @Test
    void everyFlippedBitIsDetectedOrHarmless() throws Exception {
        NavigableMap<byte[], byte[]> rows = rows(new Random(1), 40);
        Path path = SampleFile.write(directory, new Format(CompressionType.LZ4_COMPRESSION, true, true, false), rows);
        try (SampleFile file = new SampleFile(path);
                RandomAccessFile stored = new RandomAccessFile(path.toFile(), "rw")) {
            long metadataAt = file.layout.index().block().end();
            for (int at = 0; at < metadataAt; at++) {
                byte before = file.bytes.get(at);
                file.bytes.put(at, (byte) (before ^ 1 << at % 8));
                assertThrows(
                        IllegalArgumentException.class,
                        () -> rows.forEach((key, value) -> assertArrayEquals(value, file.get(key))));
                file.bytes.put(at, before);
            }
            int harmless = 0;
            for (int at = (int) metadataAt; at < stored.length(); at++) {
                stored.seek(at);
                stored.write(file.bytes.get(at) ^ 1 << at % 8);
                try {
                    assertEquals(file.layout, SstLayout.read(stored));
                    harmless++;
                } catch (IllegalArgumentException e) {
                    assertNotNull(e.getMessage());
                }
                stored.seek(at);
                stored.write(file.bytes.get(at));
            }
            assertEquals(32, harmless, "the bytes of the footer that the parser does not use");
        }
    }

    @Test
    void aBlockFromAnotherPlaceOrFileIsNotIntact() throws Exception {
        NavigableMap<byte[], byte[]> rows = rows(new Random(1), 40);
        try (SampleFile file = new SampleFile(SampleFile.write(directory, Format.PLAIN, rows));
                SampleFile twin = new SampleFile(SampleFile.write(directory, Format.PLAIN, rows))) {
            BlockHandle first = Objects.requireNonNull(file.dataBlock(rows.firstKey()));
            assertEquals(file.bytes.slice(0, (int) first.bytes()), twin.bytes.slice(0, (int) first.bytes()));
            assertTrue(file.layout.isIntact(first, file.bytes, 0));
            assertFalse(file.layout.isIntact(first, twin.bytes, 0));
            assertFalse(file.layout.isIntact(new BlockHandle(4096, first.bytes()), file.bytes, 0));
            assertFalse(file.layout.isIntact(new BlockHandle(1L << 32, first.bytes()), file.bytes, 0));
        }
    }

    @Test
    void rangeTombstonesCoverExactlyTheirKeys() throws Exception {
        Random random = new Random(1);
        BitSet covered = new BitSet();
        Path path = SampleFile.write(directory, Format.PLAIN, options -> {}, (database, options) -> {
            List<Snapshot> snapshots = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                int from = random.nextInt(1_000);
                int to = from + 1 + random.nextInt(20);
                database.deleteRange(options, number(from), number(to));
                covered.set(from, to);
                snapshots.add(database.getSnapshot());
            }
            SampleFile.flush(database);
            snapshots.forEach(database::releaseSnapshot);
        });
        try (SampleFile file = new SampleFile(path)) {
            for (int i = 0; i < 1_100; i++) {
                assertEquals(covered.get(i), file.deletedRanges.contains(number(i)));
                assertEquals(covered.get(i), file.deletedRanges.contains(Arrays.copyOf(number(i), 5)));
                assertNull(file.get(number(i)));
            }
        }
    }

    private static byte[] number(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    @Test
    void anEntryOfAnotherTypeIsNeitherAValueNorATombstone() throws Exception {
        Path path = SampleFile.write(
                directory,
                Format.PLAIN,
                options -> options.setMergeOperatorName("stringappend")
                        .setEnableBlobFiles(true)
                        .setMinBlobSize(100),
                (database, options) -> {
                    database.merge(options, number(0), new byte[1]);
                    database.singleDelete(options, number(1));
                    database.put(options, number(2), new byte[200]);
                });
        try (SampleFile file = new SampleFile(path)) {
            int bytes = (int) Objects.requireNonNull(file.dataBlock(number(0))).bytes();
            BlockCursor cursor = new BlockCursor().open(file.bytes, 0, bytes, BlockCursor.Kind.ROWS);
            for (int i = 0; i < 3; i++) {
                assertTrue(cursor.next());
                assertArrayEquals(number(i), cursor.key());
                assertFalse(cursor.isValue() || cursor.isDeletion());
            }
            assertFalse(cursor.next());
        }
    }

    @Test
    void aFilterOfPrefixesIsNotUsed() throws Exception {
        Path path = write(options -> {
            try (BloomFilter filter = new BloomFilter(10)) {
                options.useFixedLengthPrefixExtractor(2)
                        .setTableFormatConfig(
                                table(options).setFilterPolicy(filter).setWholeKeyFiltering(false));
            }
        });
        try (SampleFile file = new SampleFile(path)) {
            assertNull(file.layout.filter());
            assertSame(DeletedRanges.NONE, file.deletedRanges);
            assertArrayEquals(new byte[100], file.get(number(7)));
        }
    }

    @Test
    void refusesOtherFormats() throws Exception {
        for (Consumer<BlockBasedTableConfig> change : List.<Consumer<BlockBasedTableConfig>>of(
                table -> table.setFormatVersion(5),
                table -> table.setFormatVersion(7),
                table -> table.setChecksumType(ChecksumType.kCRC32c),
                table -> table.setPartitionFilters(false).setIndexType(IndexType.kBinarySearchWithFirstKey))) {
            Path path = write(options -> {
                change.accept(table(options));
                options.setTableFormatConfig(table(options));
            });
            try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
                assertThrows(IllegalArgumentException.class, () -> SstLayout.readWithAnyCompression(file));
            }
        }
    }

    @Test
    void refusesOtherCompressionsOnlyForACallerThatDecompresses() throws Exception {
        assertOnlyTheIndexIsReadable(write(options -> options.setCompressionType(CompressionType.SNAPPY_COMPRESSION)));
        assertOnlyTheIndexIsReadable(write(options -> {
            try (CompressionOptions dictionary = new CompressionOptions().setMaxDictBytes(1_000)) {
                options.setCompressionType(CompressionType.ZSTD_COMPRESSION).setCompressionOptions(dictionary);
            }
        }));
    }

    private static void assertOnlyTheIndexIsReadable(Path path) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
            assertThrows(IllegalArgumentException.class, () -> SstLayout.read(file));
            SstLayout layout = SstLayout.readWithAnyCompression(file);
            assertTrue(new StoredIndex(file, layout.index().block(), layout.indexKind())
                    .interval(0)
                    .next());
        }
    }

    private static BlockBasedTableConfig table(Options options) {
        return (BlockBasedTableConfig) options.tableFormatConfig();
    }

    private Path write(Consumer<Options> changes) throws Exception {
        return SampleFile.write(directory, Format.PLAIN, changes, (database, options) -> {
            for (int i = 0; i < 100; i++) {
                database.put(options, number(i), new byte[100]);
            }
        });
    }
}
