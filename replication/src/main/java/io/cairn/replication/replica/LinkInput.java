package io.cairn.replication.replica;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the bytes that a replication link has received but not yet consumed.
 *
 * <p><i>Confined to the link thread.</i>
 */
final class LinkInput {
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);
    private static final int LINE_BYTES_MAX = 16 << 10;
    private static final int ANSWER_BYTES_MAX = 1 << 20;

    private ByteBuffer unread = EMPTY;

    /** The unconsumed bytes. Reading from the buffer consumes them. */
    ByteBuffer unread() {
        return unread;
    }

    /** Returns {@code earlier} followed by all unconsumed bytes, and clears this buffer. */
    ByteBuffer takeAfter(ByteBuffer earlier) {
        ByteBuffer all = joined(earlier, unread);
        clear();
        return all;
    }

    void clear() {
        unread = EMPTY;
    }

    /** Appends received bytes. */
    void append(ByteBuffer bytes) {
        unread = joined(unread, bytes);
    }

    private static ByteBuffer joined(ByteBuffer first, ByteBuffer second) {
        return ByteBuffer.allocate(first.remaining() + second.remaining())
                .put(first)
                .put(second)
                .flip();
    }

    /** The next reply (a line or the content of a bulk string), or null if it is incomplete. Keepalives are skipped. */
    @Nullable
    String answer() throws IOException {
        int from;
        String line;
        do {
            from = unread.position();
            line = line();
        } while (line != null && line.isEmpty());
        if (line == null || !line.startsWith("$")) {
            return line;
        }
        int length;
        try {
            length = Integer.parseInt(line.substring(1));
        } catch (NumberFormatException e) {
            throw new IOException("invalid bulk length from primary: \"" + line + "\"", e);
        }
        if (length < 0 || length > ANSWER_BYTES_MAX) {
            throw new IOException("invalid reply length from primary: " + length + " bytes");
        }
        if (unread.remaining() < length + 2) {
            unread.position(from);
            return null;
        }
        byte[] bytes = new byte[length];
        unread.get(bytes);
        unread.position(unread.position() + 2);
        return new String(bytes, StandardCharsets.UTF_8);
    }

    /** The next line without its terminator, or null if it is incomplete. Empty lines are keepalives. */
    @Nullable
    String line() throws IOException {
        for (int at = unread.position(); at < unread.limit(); at++) {
            if (unread.get(at) == '\n') {
                byte[] bytes = new byte[at - unread.position()];
                unread.get(bytes);
                unread.get();
                String line = new String(bytes, StandardCharsets.UTF_8);
                return line.endsWith("\r") ? line.substring(0, line.length() - 1) : line;
            }
        }
        if (unread.remaining() > LINE_BYTES_MAX) {
            throw new IOException("primary sent a line longer than " + LINE_BYTES_MAX + " bytes");
        }
        return null;
    }
}
