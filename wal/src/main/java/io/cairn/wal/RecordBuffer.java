package io.cairn.wal;

import io.cairn.platform.files.OpenFile;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Verifies the checksums of a segment's records in order, reading the file through a sliding buffer.
 *
 * <p><i>Confined to the thread that created it.</i>
 */
final class RecordBuffer {
    static final int WINDOW_BYTES = 256 << 10;

    private final OpenFile file;
    private final CRC32C crc = new CRC32C();
    private final ByteBuffer window;
    private long windowStart;
    private int windowLength;

    RecordBuffer(OpenFile file) {
        this(file, WINDOW_BYTES);
    }

    RecordBuffer(OpenFile file, int windowBytes) {
        this.file = file;
        this.window = ByteBuffer.allocate(windowBytes);
    }

    /** Fills a buffer with the bytes from {@code start} on. Returns false, and copies nothing, unless all are buffered. */
    boolean copy(long start, ByteBuffer into) {
        if (start < windowStart || start + into.remaining() > windowStart + windowLength) {
            return false;
        }
        into.put(window.array(), (int) (start - windowStart), into.remaining());
        return true;
    }

    /** Verifies the bytes [start, start + length) against a checksum. The range may be larger than the buffer. */
    Found find(long start, long length, int checksum) throws IOException {
        try {
            return checksum(start, length) == checksum ? Found.VALID : Found.DAMAGED;
        } catch (EOFException e) {
            return Found.TRUNCATED;
        }
    }

    /**
     * Computes the checksum of the bytes [start, start + length). The range may be larger than the buffer.
     *
     * @throws EOFException if the file ends within the range
     */
    int checksum(long start, long length) throws IOException {
        crc.reset();
        for (long at = start, left = length; left > 0; ) {
            int chunk = (int) Math.min(left, window.capacity());
            crc.update(bytes(at, chunk));
            at += chunk;
            left -= chunk;
        }
        return (int) crc.getValue();
    }

    private ByteBuffer bytes(long start, int length) throws IOException {
        if (start < windowStart || start + length > windowStart + windowLength) {
            windowStart = start;
            windowLength = file.readFully(window.clear(), start);
            if (windowLength < length) {
                throw new EOFException(file.name() + " ends before " + (start + length));
            }
        }
        return window.duplicate().limit((int) (start - windowStart) + length).position((int) (start - windowStart));
    }

    /** The result of verifying a record. */
    enum Found {
        VALID,
        /** The file ends within the record. */
        TRUNCATED,
        DAMAGED
    }
}
