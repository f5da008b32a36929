package io.cairn.server.cluster.login;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Splits the byte stream of a connection into {@link Frame}s. It buffers at most one.
 *
 * <p><i>Confined to the connection's thread.</i>
 */
public final class FrameReader {
    private final ByteBuffer head = ByteBuffer.allocate(Frame.HEAD_BYTES);
    private @Nullable ByteBuffer body;

    /** Consumes bytes up to the end of the next frame, and returns it; null if that needs more bytes. */
    public @Nullable Frame next(ByteBuffer in) throws LoginException {
        if (!fill(head, in)) {
            return null;
        }
        ByteBuffer target = body;
        if (target == null) {
            int bytes = head.getShort(1) & 0xffff;
            if (!Frame.startsWith(head.get(0)) || bytes > Frame.MAX_BODY_BYTES) {
                throw new LoginException("invalid frame of type " + head.get(0) + " with " + bytes + " bytes");
            }
            target = ByteBuffer.allocate(bytes);
            body = target;
        }
        if (!fill(target, in)) {
            return null;
        }
        Frame frame = new Frame(Frame.Type.values()[head.get(0) - 1], target.array());
        head.clear();
        body = null;
        return frame;
    }

    /** Returns whether the target is full. */
    private static boolean fill(ByteBuffer target, ByteBuffer in) {
        int bytes = Math.min(target.remaining(), in.remaining());
        target.put(in.slice(in.position(), bytes));
        in.position(in.position() + bytes);
        return !target.hasRemaining();
    }
}
