package io.cairn.server.net;

import io.cairn.server.resp.ReplyBuffer;
import java.util.ArrayDeque;

/**
 * Arrays that an event loop uses again and again: one for what is read, and first pieces of replies.
 *
 * <p><i>Confined to the event loop thread.</i>
 */
final class ReusableArrays {
    private static final int SCRATCH_BYTES = 64 << 10;
    private static final int MAX_SCRATCH_BYTES = 1 << 20;
    private static final int PIECES_KEPT = 256;

    private final ArrayDeque<byte[]> pieces = new ArrayDeque<>();
    private byte[] scratch = new byte[SCRATCH_BYTES];

    /** An array of at least {@code bytes}, whose contents last until the next call. */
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

    /** An array for the first piece of a reply. */
    byte[] piece() {
        byte[] known = pieces.pollLast();
        return known == null ? new byte[ReplyBuffer.PIECE_BYTES] : known;
    }

    /** Takes back a piece that was sent. */
    void recycle(byte[] piece) {
        if (piece.length == ReplyBuffer.PIECE_BYTES && pieces.size() < PIECES_KEPT) {
            pieces.addLast(piece);
        }
    }
}
