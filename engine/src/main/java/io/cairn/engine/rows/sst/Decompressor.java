package io.cairn.engine.rows.sst;

import com.github.luben.zstd.ZstdDecompressCtx;
import java.nio.ByteBuffer;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;

/**
 * Decompresses the blocks that LZ4 or Zstandard has compressed. Such a block begins with its uncompressed size as a varint.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class Decompressor implements AutoCloseable {
    private static final int LZ4 = 4;
    private static final int LZ4_HIGH = 5;
    private static final int ZSTANDARD = 7;
    private static final int MAX_SIZE_BYTES = 5;

    private final LZ4SafeDecompressor lz4 = LZ4Factory.fastestInstance().safeDecompressor();
    private final ZstdDecompressCtx zstandard = new ZstdDecompressCtx();

    /** Whether a block, which is followed by its trailer, is compressed. */
    public static boolean isCompressed(ByteBuffer stored, int at, int bytes) {
        return BlockHandle.isCompressed(stored, at + bytes);
    }

    /** Whether this class knows the algorithm of such a block. */
    public static boolean isSupported(ByteBuffer stored, int at, int bytes) {
        int type = stored.get(at + bytes);
        return type == LZ4 || type == LZ4_HIGH || type == ZSTANDARD;
    }

    /**
     * Decompresses such a block from one direct buffer to the start of another, and returns its size. It must fit. Native
     * code reads and writes these buffers, so no other thread may change them meanwhile.
     */
    public int decompress(ByteBuffer stored, int at, int bytes, ByteBuffer plain) {
        int end = at + bytes;
        int from = at;
        long size = 0;
        byte next = -1;
        for (; next < 0 && from < end && from - at < MAX_SIZE_BYTES; from++) {
            next = stored.get(from);
            size |= (long) (next & 0x7F) << (7 * (from - at));
        }
        if (next < 0 || size > plain.limit() || from == end || !isSupported(stored, at, bytes)) {
            throw new IllegalArgumentException("the block is too large, or has an unknown compression");
        }
        int written = stored.get(end) == ZSTANDARD
                ? zstandard.decompressDirectByteBuffer(plain, 0, (int) size, stored, from, end - from)
                : lz4.decompress(stored, from, end - from, plain, 0, (int) size);
        if (written != size) {
            throw new IllegalArgumentException("the block has " + written + " instead of " + size + " bytes");
        }
        return written;
    }

    @Override
    public void close() {
        zstandard.close();
    }
}
