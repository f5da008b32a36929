package io.cairn.snapshot.rdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import net.jpountz.xxhash.StreamingXXHash32;
import net.jpountz.xxhash.XXHashFactory;

/**
 * The RDB data in a file that Valkey has saved with {@code rdbcompression lz4}.
 *
 * <pre>
 *   file  := 'VCS' version(01) codec(01) 00 kind(01) frame
 *   frame := 04 22 4D 18 flags size-code [content-size(8)] header-checksum(1) block* 00000000 [checksum(4)]
 *   block := length(4) data [checksum(4)]        with the top bit of the length, the data is not compressed
 * </pre>
 *
 * <p>Numbers are little-endian, and checksums are xxHash32. They replace the CRC64 of the RDB data, so the caller must read
 * to the end. The input is untrusted: invalid data causes an {@link RdbException} with a position in the file, and the
 * buffers never exceed two blocks of 4 MiB and the window.
 *
 * <p><i>Confined to the reading thread.</i>
 */
public final class ValkeyLz4Stream extends InputStream {
    /** The first bytes of such a file, in ISO 8859-1. */
    public static final String MAGIC = "VCS\1\1\0\1";

    private static final XXHashFactory HASHES = XXHashFactory.safeInstance();
    private static final int FRAME_MAGIC = 0x184D2204;
    private static final int WINDOW_BYTES = 64 << 10;

    private static final int VERSION_1 = 0x40;
    private static final int INDEPENDENT_BLOCKS = 0x20;
    private static final int BLOCK_CHECKSUMS = 0x10;
    private static final int CONTENT_SIZE = 0x08;
    private static final int CONTENT_CHECKSUM = 0x04;
    private static final int OPTIONS = INDEPENDENT_BLOCKS | BLOCK_CHECKSUMS | CONTENT_SIZE | CONTENT_CHECKSUM;

    private final InputStream file;
    private final StreamingXXHash32 contentHash = HASHES.newStreamingHash32(0);
    private int flags; // 0 until the header is read
    private long position;
    private long missingBytes; // of the content size
    private byte[] block = new byte[0];
    private byte[] window = new byte[0]; // the end of the earlier blocks, and then the current one
    private int at;
    private int end;
    private boolean isFinished;

    /** Takes ownership of a stream that is at the start of the file. It reads nothing yet. */
    public ValkeyLz4Stream(InputStream file) {
        this.file = file;
    }

    /** Whether a stream continues with such a file. It must support marks, and keeps its position. */
    public static boolean isNext(InputStream in) throws IOException {
        in.mark(MAGIC.length());
        String head = new String(in.readNBytes(MAGIC.length()), ISO_8859_1);
        in.reset();
        return head.equals(MAGIC);
    }

    @Override
    public int read() throws IOException {
        return fill() ? window[at++] & 0xFF : -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (length > 0 && !fill()) {
            return -1;
        }
        int count = Math.min(length, end - at);
        System.arraycopy(window, at, into, offset, count);
        at += count;
        return count;
    }

    private boolean fill() throws IOException {
        if (flags == 0) {
            readHeader();
        }
        while (at == end && !isFinished) {
            int length = take(Integer.BYTES).getInt();
            if (length == 0) {
                readTrailer();
            } else {
                readBlock(length & Integer.MAX_VALUE, length > 0);
            }
        }
        return at < end;
    }

    private void readHeader() throws IOException {
        require(new String(take(MAGIC.length()).array(), ISO_8859_1).equals(MAGIC), "has an unknown envelope");
        require(take(Integer.BYTES).getInt() == FRAME_MAGIC, "lacks its magic number");
        ByteBuffer header = ByteBuffer.allocate(2 + Long.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(take(2));
        flags = header.get(0);
        int sizeCode = header.get(1);
        require((flags & ~OPTIONS) == VERSION_1 && (sizeCode & ~0x30) == 0x40, "has unknown options");
        if (has(CONTENT_SIZE)) {
            missingBytes = header.put(take(Long.BYTES)).getLong(2);
        }
        require(
                take(1).get() == (byte) (hash(header.array(), header.position()) >> Byte.SIZE),
                "fails the checksum of its header");
        block = new byte[1 << (8 + 2 * (sizeCode >> 4))];
        window = new byte[WINDOW_BYTES + block.length];
    }

    private void readBlock(int length, boolean isCompressed) throws IOException {
        require(length <= block.length, "has a block that is too long");
        take(block, length);
        require(
                !has(BLOCK_CHECKSUMS) || take(Integer.BYTES).getInt() == hash(block, length),
                "fails the checksum of a block");
        at = has(INDEPENDENT_BLOCKS) ? 0 : Math.min(end, WINDOW_BYTES);
        System.arraycopy(window, end - at, window, 0, at);
        if (isCompressed) {
            end = new Lz4Block(block, length, position).decode(window, at, at + block.length);
        } else {
            System.arraycopy(block, 0, window, at, length);
            end = at + length;
        }
        contentHash.update(window, at, end - at);
        missingBytes -= end - at;
    }

    /** Only the padding of an export may follow, because anything else could be data that would be lost. */
    private void readTrailer() throws IOException {
        require(
                !has(CONTENT_CHECKSUM) || take(Integer.BYTES).getInt() == contentHash.getValue(),
                "fails the checksum of its content");
        require(!has(CONTENT_SIZE) || missingBytes == 0, "does not have its stated size");
        for (int next = file.read(); next >= 0; next = file.read()) {
            require(next == 0, "is followed by other data");
        }
        isFinished = true;
    }

    private boolean has(int flag) {
        return (flags & flag) != 0;
    }

    private static int hash(byte[] bytes, int length) {
        return HASHES.hash32().hash(bytes, 0, length, 0);
    }

    private ByteBuffer take(int count) throws IOException {
        byte[] bytes = new byte[count];
        take(bytes, count);
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private void take(byte[] into, int count) throws IOException {
        int read = file.readNBytes(into, 0, count);
        position += read;
        require(read == count, "ends too early");
    }

    private void require(boolean holds, String problem) throws CorruptRdbException {
        if (!holds) {
            throw new CorruptRdbException("Corrupt RDB: the LZ4 frame " + problem, position);
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
