package io.cairn.engine.rows.sst;

import com.dynatrace.hash4j.hashing.ByteAccess;
import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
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
    private static final int FORMAT_VERSION = 6;
    private static final int XXH3_CHECKSUM = 4;
    private static final int TYPE_FACTOR = 0x6B9083D9;
    private static final int MAX_METADATA_BYTES = 1 << 20;
    private static final String FILTER = "filter.rocksdb.BuiltinBloomFilter";
    private static final byte[] ONE = {1};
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

    /** Reads the metadata of a file. */
    public static SstLayout read(RandomAccessFile file) throws IOException {
        long footerAt = file.length() - FOOTER_BYTES;
        ByteBuffer footer = read(file, footerAt, FOOTER_BYTES);
        if (footer.get(0) != XXH3_CHECKSUM || footer.getInt(VERSION_AT) != FORMAT_VERSION) {
            throw new IllegalArgumentException("the file has another format version or checksum type");
        }
        int base = footer.getInt(BASE_CHECKSUM_AT);
        long bytes = footer.getInt(METAINDEX_SIZE_AT);
        BlockHandle metaindex = new BlockHandle(footerAt - BlockHandle.TRAILER_BYTES - bytes, bytes);
        Map<String, BlockHandle> blocks = named(file, base, metaindex, BlockCursor::target);
        Map<String, byte[]> properties = named(file, base, required(blocks, "rocksdb.properties"), BlockCursor::value);
        byte[] indexType = required(properties, "rocksdb.block.based.table.index.type");
        boolean isPartitioned = Arrays.equals(indexType, PARTITIONED_INDEX);
        if (!(isPartitioned || Arrays.equals(indexType, WHOLE_INDEX))
                || !Arrays.equals(properties.get("rocksdb.index.value.is.delta.encoded"), ONE)
                || blocks.containsKey("rocksdb.compression_dict")) {
            throw new IllegalArgumentException("the file has another kind of index, or a compression dictionary");
        }
        BlockHandle whole = blocks.get("full" + FILTER);
        BlockHandle filter = whole == null ? blocks.get("partitioned" + FILTER) : whole;
        return new SstLayout(
                base,
                filter == null ? null : new Part(filter, whole == null, number(properties, "rocksdb.filter.size")),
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
                : DeletedRanges.of(metadata(file, baseChecksum, rangeTombstones, BlockCursor.Kind.ROWS));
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
        for (BlockCursor cursor = metadata(file, base, block, BlockCursor.Kind.NAMES); cursor.next(); ) {
            entries.put(new String(cursor.key(), StandardCharsets.US_ASCII), value.apply(cursor));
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

    private static BlockCursor metadata(RandomAccessFile file, int base, BlockHandle block, BlockCursor.Kind kind)
            throws IOException {
        if (block.bytes() > MAX_METADATA_BYTES) {
            throw new IllegalArgumentException("a block of metadata has " + block.bytes() + " bytes");
        }
        int bytes = (int) block.bytes();
        ByteBuffer stored = read(file, block.offset(), bytes + BlockHandle.TRAILER_BYTES);
        if (!isIntact(base, block, stored, 0) || Decompressor.isCompressed(stored, 0, bytes)) {
            throw new IllegalArgumentException("a block of metadata is corrupt or compressed");
        }
        return new BlockCursor().open(stored, 0, bytes, kind);
    }

    private static ByteBuffer read(RandomAccessFile file, long offset, int bytes) throws IOException {
        byte[] content = new byte[bytes];
        file.seek(offset);
        file.readFully(content);
        return ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
    }
}
