package io.cairn.server.net;

import io.cairn.server.resp.ReplyBuffer;
import java.util.ArrayDeque;

/**
 * The arrays that an event loop reuses: a scratch array for input, and the first chunks of reply buffers.
 *
 * <p><i>Confined to the event loop thread.</i>
 */
final class ReusableArrays {
    private static final int SCRATCH_BYTES = 64 << 10;
    private static final int MAX_SCRATCH_BYTES = 1 << 20;
    private static final int RETAINED_CHUNKS = 256;

    private final ArrayDeque<byte[]> chunks = new ArrayDeque<>();
    private byte[] scratch = new byte[SCRATCH_BYTES];

    /** Returns an array of at least {@code bytes}, valid until the next call. */
    byte[] scratch(int bytes) {
        if (scratch.length < bytes) {
            byte[] larger = new byte[Math.max(bytes, scratch.length * 2)];
            if (larger.length > MAX_SCRATCH_BYTES) {
                return larger;
            }
            scratch = larger;
        }
        return scratch;
    }

    /** Returns an array for the first chunk of a reply buffer. */
    byte[] chunk() {
        byte[] known = chunks.pollLast();
        return known == null ? new byte[ReplyBuffer.CHUNK_BYTES] : known;
    }

    /** Returns a sent chunk to the pool. */
    void recycle(byte[] chunk) {
        if (chunk.length == ReplyBuffer.CHUNK_BYTES && chunks.size() < RETAINED_CHUNKS) {
            chunks.addLast(chunk);
        }
    }
}
