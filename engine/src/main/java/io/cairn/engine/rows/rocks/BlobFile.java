package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.platform.files.LocalFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.ObjIntConsumer;
import java.util.zip.CRC32C;
import org.rocksdb.CompressionType;

/**
 * Verifies a RocksDB blob file. RocksDB itself checks a blob only when it reads the whole value into memory, and does
 * not name the file when that fails.
 *
 * <pre>
 *   file   := header(30) record* footer
 *   record := key length(8) value length(8) expiration(8) crc of these(4) crc of key and value(4) key value
 *   footer := magic(4) record count(8) expiration range(16) crc of these(4)
 * </pre>
 *
 * <p>The header starts with the magic number. Integers are little-endian, and checksums are masked CRC32C.
 *
 * <p><i>Immutable.</i>
 */
final class BlobFile {
    private static final int MAGIC = 0x00248F37;
    private static final int HEADER_BYTES = 30;
    private static final int RECORD_HEADER_BYTES = 32;
    private static final int FOOTER_BYTES = 32;
    private static final int MASK_DELTA = 0xA282EAD8;
    private static final int COMPRESSION_OFFSET = 13;
    private static final int SAMPLED_RECORDS = 64;
    private static final int VARINT_BYTES = 5;

    private BlobFile() {}

    /** Throws a {@link CorruptStoreException} with the file offset of the first defect. */
    static void verify(Path file) throws IOException {
        long end = Files.size(file) - FOOTER_BYTES;
        require(end >= HEADER_BYTES, "the file is truncated", 0);
        try (InputStream in = LocalFiles.readUncached(file)) {
            ByteBuffer fileHeader = read(in, HEADER_BYTES);
            require(fileHeader.getInt(0) == MAGIC, "bad magic number", 0);
            require(isPlausible(fileHeader), "header is corrupt", 0);
            byte[] chunk = new byte[64 << 10];
            long records = 0;
            for (long at = HEADER_BYTES; at < end; records++) {
                ByteBuffer header = read(in, RECORD_HEADER_BYTES);
                require(isIntact(header, 24), "blob header fails its checksum", at);
                long length = header.getLong(0) + header.getLong(8);
                require(length >= 0 && length <= end - at - RECORD_HEADER_BYTES, "blob is truncated", at);
                CRC32C crc = new CRC32C();
                for (long left = length; left > 0; left -= chunk.length) {
                    crc.update(chunk, 0, in.readNBytes(chunk, 0, (int) Math.min(left, chunk.length)));
                }
                require(masked(crc) == header.getInt(28), "blob fails its checksum", at);
                at += RECORD_HEADER_BYTES + length;
            }
            ByteBuffer footer = read(in, FOOTER_BYTES);
            require(isIntact(footer, 28) && footer.getLong(4) == records, "footer is corrupt or missing", end);
        }
    }

    /** The header has no checksum. It has the version 1, a column family, no TTL, and a compression that Cairn can write. */
    private static boolean isPlausible(ByteBuffer header) {
        return header.getInt(4) == 1
                && Integer.compareUnsigned(header.getInt(8), Family.values().length) < 0
                && header.get(COMPRESSION_OFFSET - 1) == 0
                && Byte.toUnsignedInt(header.get(COMPRESSION_OFFSET)) <= CompressionType.ZSTD_COMPRESSION.getValue();
    }

    /** Whether a file has exactly the header that RocksDB writes for a column family and a compression. */
    static boolean hasHeader(Path file, Family family, CompressionType compression) throws IOException {
        ByteBuffer expected = ByteBuffer.allocate(HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        expected.putInt(MAGIC).putInt(1).putInt(family.id()).put(COMPRESSION_OFFSET, compression.getValue());
        try (InputStream in = LocalFiles.readUncached(file)) {
            return read(in, HEADER_BYTES).equals(expected.clear());
        }
    }

    /** The number of values in a file, and an estimate of their mean size after decompression. */
    record Contents(long count, long meanBytes) {}

    static Contents contents(Path file) throws IOException {
        long end = Files.size(file) - FOOTER_BYTES;
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(end);
            ByteBuffer footer = read(in, FOOTER_BYTES);
            long count = footer.getLong(4);
            require(isIntact(footer, 28) && count > 0, "footer is corrupt or missing", end);
            return new Contents(count, Math.max(1, (long) (expansion(file) * end / count)));
        }
    }

    /**
     * Reports the version in the key of each value, and the value's uncompressed size, for as long as the visitor returns true.
     * Returns whether it has reached the end.
     */
    static boolean list(Path file, BiPredicate<Long, Long> visitor) throws IOException {
        long end = Files.size(file) - FOOTER_BYTES;
        try (InputStream in = Files.newInputStream(file)) {
            boolean isCompressed = read(in, HEADER_BYTES).get(COMPRESSION_OFFSET) != 0;
            for (long at = HEADER_BYTES; at < end; ) {
                ByteBuffer header = read(in, RECORD_HEADER_BYTES);
                require(isIntact(header, 24), "blob header fails its checksum", at);
                long keyBytes = header.getLong(0);
                long storedBytes = header.getLong(8);
                long version = read(in, Long.BYTES).order(ByteOrder.BIG_ENDIAN).getLong();
                in.skipNBytes(keyBytes - Long.BYTES);
                ByteBuffer start = read(in, VARINT_BYTES);
                if (!visitor.test(version, isCompressed ? varint(start) : storedBytes)) {
                    return false;
                }
                in.skipNBytes(storedBytes - VARINT_BYTES);
                at += RECORD_HEADER_BYTES + keyBytes + storedBytes;
            }
        }
        return true;
    }

    /** Reports the key of each record that contains some of the given ascending offsets, and the number of those. */
    static void keysAt(Path file, long[] offsets, BooleanSupplier isStopped, ObjIntConsumer<byte[]> visitor)
            throws IOException {
        long end = Files.size(file) - FOOTER_BYTES;
        try (InputStream in = Files.newInputStream(file)) {
            in.skipNBytes(HEADER_BYTES);
            int next = 0;
            for (long at = HEADER_BYTES; at < end && next < offsets.length && !isStopped.getAsBoolean(); ) {
                ByteBuffer header = read(in, RECORD_HEADER_BYTES);
                require(isIntact(header, 24), "blob header fails its checksum", at);
                byte[] key = in.readNBytes((int) header.getLong(0));
                in.skipNBytes(header.getLong(8));
                at += header.getLong(8) + RECORD_HEADER_BYTES + key.length;
                int first = next;
                while (next < offsets.length && offsets[next] < at) {
                    next++;
                }
                if (next > first) {
                    visitor.accept(key, next - first);
                }
            }
        }
    }

    /** The uncompressed size of the first values divided by their stored size. A compressed value starts with the former. */
    static double expansion(Path file) throws IOException {
        long stored = 0;
        long raw = 0;
        try (InputStream in = Files.newInputStream(file)) {
            boolean isCompressed = read(in, HEADER_BYTES).get(COMPRESSION_OFFSET) != 0;
            for (int i = 0; isCompressed && i < SAMPLED_RECORDS; i++) {
                ByteBuffer header = read(in, RECORD_HEADER_BYTES);
                if (header.getInt(0) == MAGIC || !isIntact(header, 24)) {
                    break;
                }
                in.skipNBytes(header.getLong(0));
                raw += varint(read(in, VARINT_BYTES));
                stored += header.getLong(8);
                in.skipNBytes(header.getLong(8) - VARINT_BYTES);
            }
        }
        return raw == 0 ? 1 : (double) raw / stored;
    }

    static long varint(ByteBuffer bytes) {
        long value = 0;
        for (int shift = 0, next = -1; next < 0 && bytes.hasRemaining(); shift += 7) {
            next = bytes.get();
            value |= (next & 0x7FL) << shift;
        }
        return value;
    }

    private static ByteBuffer read(InputStream in, int bytes) throws IOException {
        return ByteBuffer.wrap(Arrays.copyOf(in.readNBytes(bytes), bytes)).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Whether the first {@code length} bytes are followed by their checksum. */
    private static boolean isIntact(ByteBuffer bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.array(), 0, length);
        return masked(crc) == bytes.getInt(length);
    }

    static int masked(CRC32C crc) {
        return Integer.rotateRight((int) crc.getValue(), 15) + MASK_DELTA;
    }

    private static void require(boolean holds, String problem, long offset) {
        if (!holds) {
            throw new CorruptStoreException(problem + " at file offset " + offset);
        }
    }
}
