package io.cairn.engine.rows.sst;

import com.dynatrace.hash4j.hashing.ByteAccess;
import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Where an SST file has its filter, its index and its range tombstones, and how its blocks are verified.
 *
 * <pre>
 *   file    := (block trailer)* footer                the last block is the metaindex, which names the other metadata
 *   trailer := compression-type(1) checksum(4)
 *   footer  := checksum-type(1) magic(4) checksum(4) base-checksum(4) metaindex-size(4) 00*24 version(4) magic(8)
 * </pre>
 *
 * <p><i>Immutable.</i>
 *
 * @param filter null if there is none, or if it has only the prefixes of keys
 * @param indexKind the entries of the index, of its partitions, and of the top level of the filter
 */
public record SstLayout(
        int baseChecksum,
        @Nullable Part filter,
        Part index,
        BlockCursor.Kind indexKind,
        @Nullable BlockHandle rangeTombstones) {
    private static final Hasher64 XXH3 = Hashing.xxh3_64();
    private static final ByteAccess<ByteBuffer> BUFFERS = ByteAccess.forByteBuffer(ByteOrder.LITTLE_ENDIAN);
    private static final int FOOTER_BYTES = 53;
    private static final int BASE_CHECKSUM_AT = 9;
    private static final int METAINDEX_SIZE_AT = 13;
    private static final int VERSION_AT = 41;
    private static final int MAGIC_AT = 45;
    private static final long MAGIC = 0x88E241B785F4CFF7L;
    private static final int FORMAT_VERSION = 6;
    private static final int XXH3_CHECKSUM = 4;
    private static final int TYPE_FACTOR = 0x6B9083D9;
    private static final int MAX_METADATA_BYTES = 1 << 20;
    private static final String FILTER = "filter.rocksdb.BuiltinBloomFilter";
    private static final Set<String> COMPRESSIONS = Set.of("NoCompression", "LZ4", "LZ4HC", "ZSTD");
    private static final byte[] ONE = {1};
    private static final byte[] TRUE = {'1'};
    private static final byte[] WHOLE_INDEX = {0, 0, 0, 0};
    private static final byte[] PARTITIONED_INDEX = {2, 0, 0, 0};

    /**
     * A filter or an index.
     *
     * <p><i>Immutable.</i>
     *
     * @param block all of it, or the index of its partitions
     * @param bytes its size with all partitions
     */
    public record Part(BlockHandle block, boolean isPartitioned, long bytes) {}

    /** Reads the metadata of a file, whose blocks must be uncompressed or fit for a {@link Decompressor}. */
    public static SstLayout read(RandomAccessFile file) throws IOException {
        return read(file, true);
    }

    /** Reads the metadata for a caller that decompresses no block. */
    public static SstLayout readWithAnyCompression(RandomAccessFile file) throws IOException {
        return read(file, false);
    }

    private static SstLayout read(RandomAccessFile file, boolean decompresses) throws IOException {
        long footerAt = file.length() - FOOTER_BYTES;
        ByteBuffer footer = bytes(file, footerAt, FOOTER_BYTES);
        if (footer.get(0) != XXH3_CHECKSUM
                || footer.getInt(VERSION_AT) != FORMAT_VERSION
                || footer.getLong(MAGIC_AT) != MAGIC) {
            throw new IllegalArgumentException("the file has another table type, format version or checksum type");
        }
        int base = footer.getInt(BASE_CHECKSUM_AT);
        long bytes = footer.getInt(METAINDEX_SIZE_AT);
        BlockHandle metaindex = new BlockHandle(footerAt - BlockHandle.TRAILER_BYTES - bytes, bytes);
        Map<String, BlockHandle> blocks = named(file, base, metaindex, BlockCursor::target);
        Map<String, byte[]> properties = named(file, base, required(blocks, "rocksdb.properties"), BlockCursor::value);
        byte[] indexType = required(properties, "rocksdb.block.based.table.index.type");
        boolean isPartitioned = Arrays.equals(indexType, PARTITIONED_INDEX);
        if (!(isPartitioned || Arrays.equals(indexType, WHOLE_INDEX))
                || !Arrays.equals(properties.get("rocksdb.index.value.is.delta.encoded"), ONE)) {
            throw new IllegalArgumentException("the file has another kind of index");
        }
        String compression = new String(required(properties, "rocksdb.compression"), StandardCharsets.US_ASCII);
        if (decompresses && (!COMPRESSIONS.contains(compression) || blocks.containsKey("rocksdb.compression_dict"))) {
            throw new IllegalArgumentException("the file has another compression, or a compression dictionary");
        }
        boolean filtersKeys = Arrays.equals(properties.get("rocksdb.block.based.table.whole.key.filtering"), TRUE);
        BlockHandle whole = blocks.get("full" + FILTER);
        BlockHandle filter = whole == null ? blocks.get("partitioned" + FILTER) : whole;
        return new SstLayout(
                base,
                filter == null || !filtersKeys
                        ? null
                        : new Part(filter, whole == null, number(properties, "rocksdb.filter.size")),
                new Part(required(blocks, "rocksdb.index"), isPartitioned, number(properties, "rocksdb.index.size")),
                Arrays.equals(properties.get("rocksdb.index.key.is.user.key"), ONE)
                        ? BlockCursor.Kind.INDEX
                        : BlockCursor.Kind.INTERNAL_INDEX,
                blocks.get("rocksdb.range_del"));
    }

    /** The size of the filter and the index. */
    public long filterAndIndexBytes() {
        return index.bytes + (filter == null ? 0 : filter.bytes);
    }

    /** Reads the key ranges of the file's range tombstones. */
    public DeletedRanges deletedRanges(RandomAccessFile file) throws IOException {
        return rangeTombstones == null
                ? DeletedRanges.NONE
                : DeletedRanges.of(
                        metadata(file, baseChecksum, rangeTombstones, BlockCursor.Kind.ROWS, BlockCursor::value));
    }

    /** Whether a block and its trailer, which are at a position in a little-endian buffer, match their checksum. */
    public boolean isIntact(BlockHandle block, ByteBuffer buffer, int at) {
        return isIntact(baseChecksum, block, buffer, at);
    }

    /** The checksum also depends on the file and on the offset, so a block from another place does not match. */
    private static boolean isIntact(int base, BlockHandle block, ByteBuffer buffer, int at) {
        int trailer = Math.toIntExact(at + block.bytes());
        int stored = buffer.getInt(trailer + 1);
        int content = (int) XXH3.hashBytesToLong(buffer, at, block.bytes(), BUFFERS);
        int place = base == 0 ? 0 : base ^ ((int) block.offset() + (int) (block.offset() >>> Integer.SIZE));
        return (content ^ (buffer.get(trailer) & 0xFF) * TYPE_FACTOR) + place == stored;
    }

    private static <T> Map<String, T> named(
            RandomAccessFile file, int base, BlockHandle block, Function<BlockCursor, T> value) throws IOException {
        Map<String, T> entries = new HashMap<>();
        for (Map.Entry<byte[], T> entry : metadata(file, base, block, BlockCursor.Kind.NAMES, value)) {
            entries.put(new String(entry.getKey(), StandardCharsets.US_ASCII), entry.getValue());
        }
        return entries;
    }

    private static <T> T required(Map<String, T> entries, String name) {
        T value = entries.get(name);
        if (value == null) {
            throw new IllegalArgumentException("the file lacks " + name);
        }
        return value;
    }

    private static long number(Map<String, byte[]> properties, String name) {
        byte[] varint = required(properties, name);
        long number = 0;
        for (int i = varint.length - 1; i >= 0; i--) {
            number = number << 7 | (varint[i] & 0x7F);
        }
        return number;
    }

    /** Reads the entries of a block. Keys that share long prefixes could take far more memory than the block has. */
    private static <T> List<Map.Entry<byte[], T>> metadata(
            RandomAccessFile file, int base, BlockHandle block, BlockCursor.Kind kind, Function<BlockCursor, T> value)
            throws IOException {
        if (block.bytes() > MAX_METADATA_BYTES) {
            throw new IllegalArgumentException("a block of metadata has " + block.bytes() + " bytes");
        }
        int bytes = (int) block.bytes();
        ByteBuffer stored = bytes(file, block.offset(), bytes + BlockHandle.TRAILER_BYTES);
        if (!isIntact(base, block, stored, 0) || BlockHandle.isCompressed(stored, bytes)) {
            throw new IllegalArgumentException("a block of metadata is corrupt or compressed");
        }
        List<Map.Entry<byte[], T>> entries = new ArrayList<>();
        long keyBytes = 0;
        for (BlockCursor cursor = new BlockCursor().open(stored, 0, bytes, kind); cursor.next(); ) {
            keyBytes += cursor.keyLength();
            if (keyBytes > MAX_METADATA_BYTES) {
                throw new IllegalArgumentException("the keys of a block of metadata are too long");
            }
            entries.add(Map.entry(cursor.key(), value.apply(cursor)));
        }
        return entries;
    }

    /** Reads a part of a file into a new little-endian buffer. */
    static ByteBuffer bytes(RandomAccessFile file, long offset, int bytes) throws IOException {
        byte[] content = new byte[bytes];
        file.seek(offset);
        file.readFully(content);
        return ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
    }
}
