package io.cairn.engine.types.string;

import io.cairn.engine.rows.RowCursor;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Reads a chunked string with only one chunk on the heap at a time. Ranges without a chunk read as zeros. It
 * supports {@link #reset} at any distance, by reading the chunks again.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class StringStream extends InputStream {
    private final RowCursor chunks;
    private final long length;
    private long position;
    private long marked;
    private byte[] chunk = {};
    private long chunkStart = -1;

    /**
     * @param chunks a cursor over the string's chunks
     */
    StringStream(RowCursor chunks, long length) {
        this.chunks = chunks;
        this.length = length;
        chunks.seekToFirst();
        next();
    }

    private void next() {
        boolean isThere = chunks.valid();
        chunk = isThere ? chunks.value() : new byte[0];
        chunkStart = isThere ? ByteBuffer.wrap(chunks.key()).getLong(Long.BYTES) * Strings.CHUNK_BYTES : length;
    }

    @Override
    public int read() {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] into, int offset, int max) {
        if (max == 0 || position == length) {
            return max == 0 ? 0 : -1;
        }
        while (chunkStart < length && position >= chunkStart + chunk.length) {
            chunks.next();
            next();
        }
        int count;
        if (position < chunkStart) {
            count = (int) Math.min(max, chunkStart - position);
            Arrays.fill(into, offset, offset + count, (byte) 0);
        } else {
            int at = (int) (position - chunkStart);
            count = (int) Math.min(Math.min(max, chunk.length - at), length - position);
            System.arraycopy(chunk, at, into, offset, count);
        }
        position += count;
        return count;
    }

    @Override
    public boolean markSupported() {
        return true;
    }

    @Override
    public void mark(int readLimit) {
        marked = position;
    }

    @Override
    public void reset() {
        position = marked;
        chunks.seekToFirst();
        next();
    }
}
