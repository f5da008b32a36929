package io.cairn.engine.rows.sst;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.cairn.engine.rows.rocks.RocksLibrary;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.FlushOptions;
import org.rocksdb.IndexType;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;
import org.rocksdb.WriteOptions;

/** A file that RocksDB has written, and the simplest lookup in it that uses the parser. It is read into memory. */
final class SampleFile implements AutoCloseable {
    /** The value that stands for a tombstone. */
    static final byte[] DELETED = {};

    /** @param hasOldVersions whether a key has versions in several blocks, for which an index needs internal keys */
    record Format(CompressionType compression, boolean isPartitioned, boolean hasHashIndex, boolean hasOldVersions) {
        static final Format PLAIN = new Format(CompressionType.NO_COMPRESSION, true, false, false);

        static List<Format> all() {
            List<Format> all = new ArrayList<>();
            for (CompressionType compression : List.of(
                    CompressionType.NO_COMPRESSION,
                    CompressionType.LZ4_COMPRESSION,
                    CompressionType.ZSTD_COMPRESSION)) {
                for (int bits = 0; bits < 8; bits++) {
                    all.add(new Format(compression, (bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0));
                }
            }
            return all;
        }
    }

    /** What a test writes into the memtable. */
    interface Writes {
        void apply(RocksDB database, WriteOptions options) throws RocksDBException;
    }

    final ByteBuffer bytes;
    final SstLayout layout;
    final DeletedRanges deletedRanges;
    private final Decompressor decompressor = new Decompressor();
    private final ByteBuffer plain = direct(64 << 10);
    private final BlockCursor cursor = new BlockCursor();

    SampleFile(Path path) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
            layout = SstLayout.read(file);
            deletedRanges = layout.deletedRanges(file);
        }
        byte[] content = Files.readAllBytes(path);
        bytes = direct(content.length).put(0, content);
    }

    static ByteBuffer direct(int bytes) {
        return ByteBuffer.allocateDirect(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    static NavigableMap<byte[], byte[]> noRows() {
        return new TreeMap<>(Arrays::compareUnsigned);
    }

    static Path write(Path directory, Format format, NavigableMap<byte[], byte[]> rows) throws Exception {
        return write(directory, format, options -> {}, (database, options) -> {
            List<Snapshot> snapshots = new ArrayList<>();
            for (int version = 0; format.hasOldVersions && version < 5; version++) {
                for (byte[] key : rows.keySet().stream().limit(50).toList()) {
                    database.put(options, key, new byte[100]);
                }
                snapshots.add(database.getSnapshot());
            }
            for (byte[] key : rows.keySet()) {
                if (rows.get(key) == DELETED) {
                    database.delete(options, key);
                } else {
                    database.put(options, key, rows.get(key));
                }
            }
            flush(database);
            snapshots.forEach(database::releaseSnapshot);
        });
    }

    /** Writes one file. Its blocks and partitions are small, so that a few rows fill many of them. */
    static Path write(Path parent, Format format, Consumer<Options> changes, Writes writes) throws Exception {
        RocksLibrary.version();
        Path directory = Files.createTempDirectory(parent, "store");
        try (BloomFilter filter = new BloomFilter(10);
                Options options = new Options();
                WriteOptions unlogged = new WriteOptions().setDisableWAL(true)) {
            options.setCreateIfMissing(true)
                    .setCompressionType(format.compression)
                    .setTableFormatConfig(new BlockBasedTableConfig()
                            .setFormatVersion(6)
                            .setBlockSize(512)
                            .setBlockRestartInterval(4)
                            .setMetadataBlockSize(256)
                            .setIndexBlockRestartInterval(4)
                            .setEnableIndexCompression(false)
                            .setFilterPolicy(filter)
                            .setPartitionFilters(format.isPartitioned)
                            .setIndexType(
                                    format.isPartitioned ? IndexType.kTwoLevelIndexSearch : IndexType.kBinarySearch)
                            .setDataBlockIndexType(
                                    format.hasHashIndex
                                            ? DataBlockIndexType.kDataBlockBinaryAndHash
                                            : DataBlockIndexType.kDataBlockBinarySearch));
            changes.accept(options);
            try (RocksDB database = RocksDB.open(options, directory.toString())) {
                writes.apply(database, unlogged);
                flush(database);
            }
        }
        try (Stream<Path> files = Files.list(directory)) {
            List<Path> tables =
                    files.filter(file -> file.toString().endsWith(".sst")).toList();
            assertTrue(tables.size() == 1, tables::toString);
            return tables.get(0);
        }
    }

    static void flush(RocksDB database) throws RocksDBException {
        try (FlushOptions waiting = new FlushOptions().setWaitForFlush(true)) {
            database.flush(waiting);
        }
    }

    /** Returns the value, {@link #DELETED}, or null if the file has no entry. */
    byte @Nullable [] get(byte[] key) {
        BlockHandle block = mayContain(key) ? dataBlock(key) : null;
        if (block == null || !open(block, BlockCursor.Kind.ROWS).seek(key) || cursor.compareTo(key) != 0) {
            return null;
        }
        assertTrue(cursor.isValue() != cursor.isDeletion());
        return cursor.isValue() ? cursor.value() : DELETED;
    }

    boolean mayContain(byte[] key) {
        SstLayout.Part filter = layout.filter();
        if (filter == null) {
            return true;
        }
        BlockHandle block = partition(filter, key);
        return block != null && SstFilter.mayContain(bytes, verified(block), (int) block.bytes(), FilterHash.of(key));
    }

    @Nullable
    BlockHandle dataBlock(byte[] key) {
        BlockHandle index = partition(layout.index(), key);
        return index == null ? null : target(index, key);
    }

    @Nullable
    BlockHandle partition(SstLayout.Part part, byte[] key) {
        return part.isPartitioned() ? target(part.block(), key) : part.block();
    }

    private @Nullable BlockHandle target(BlockHandle index, byte[] key) {
        return open(index, layout.indexKind()).seek(key) ? cursor.target() : null;
    }

    private BlockCursor open(BlockHandle block, BlockCursor.Kind kind) {
        int at = verified(block);
        int stored = (int) block.bytes();
        return Decompressor.isCompressed(bytes, at, stored)
                ? cursor.open(plain, 0, decompressor.decompress(bytes, at, stored, plain), kind)
                : cursor.open(bytes, at, stored, kind);
    }

    private int verified(BlockHandle block) {
        if (!layout.isIntact(block, bytes, (int) block.offset())) {
            throw new IllegalArgumentException("corrupt");
        }
        return (int) block.offset();
    }

    @Override
    public void close() {
        decompressor.close();
    }
}
