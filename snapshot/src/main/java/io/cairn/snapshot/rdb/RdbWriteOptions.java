package io.cairn.snapshot.rdb;

/**
 * The settings of an {@link RdbWriter}.
 *
 * <p><i>Immutable.</i>
 *
 * @param checksum whether to write a CRC64 at the end ({@code rdbchecksum yes}); otherwise zero is written, which
 *     readers treat as no checksum
 * @param compression whether to compress long strings ({@code rdbcompression yes}); on a fast network this costs more
 *     than it saves
 * @param bufferBytes size of the buffers that are passed to the output
 * @param dialect the features that the reader supports
 */
public record RdbWriteOptions(boolean checksum, boolean compression, int bufferBytes, RdbDialect dialect) {
    /** For sockets: with a checksum, without compression, in the dialect that every peer supports. */
    public static final RdbWriteOptions STREAM = new RdbWriteOptions(true, false, 128 << 10, RdbDialect.COMMON);

    /** For files: with a checksum and compression, which are the Redis defaults. */
    public static final RdbWriteOptions FILE = new RdbWriteOptions(true, true, 128 << 10, RdbDialect.NEWEST);

    /** Validates the buffer size. */
    public RdbWriteOptions {
        if (bufferBytes < 64) {
            throw new IllegalArgumentException("bufferBytes=" + bufferBytes);
        }
    }

    /** Returns a copy with the checksum enabled or disabled. */
    public RdbWriteOptions withChecksum(boolean write) {
        return new RdbWriteOptions(write, compression, bufferBytes, dialect);
    }

    /** Returns a copy with compression enabled or disabled. */
    public RdbWriteOptions withCompression(boolean compress) {
        return new RdbWriteOptions(checksum, compress, bufferBytes, dialect);
    }

    /** Returns a copy with the given buffer size. */
    public RdbWriteOptions withBufferBytes(int bytes) {
        return new RdbWriteOptions(checksum, compression, bytes, dialect);
    }

    /** Returns a copy with the given dialect. */
    public RdbWriteOptions withDialect(RdbDialect known) {
        return new RdbWriteOptions(checksum, compression, bufferBytes, known);
    }
}
