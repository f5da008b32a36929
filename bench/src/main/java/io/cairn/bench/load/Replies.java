package io.cairn.bench.load;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the RESP2 replies in a connection's byte stream, however it is split, without retaining them.
 *
 * <p><i>Confined to one thread.</i>
 */
public final class Replies {
    private final StringBuilder line = new StringBuilder();
    private long elements; // The array elements still expected.
    private long skipped; // The bytes of a bulk string still expected.
    private long missing;
    private @Nullable String error;

    /** Consumes the input and returns the number of replies that it completes. */
    public int read(ByteBuffer in) {
        int ended = 0;
        while (in.hasRemaining()) {
            if (skipped > 0) {
                int here = (int) Math.min(skipped, in.remaining());
                in.position(in.position() + here);
                skipped -= here;
                if (skipped == 0) {
                    ended += end();
                }
                continue;
            }
            char next = (char) (in.get() & 0xFF);
            if (next == '\n') {
                ended += endOfLine();
            } else if (next != '\r') {
                line.append(next);
            }
        }
        return ended;
    }

    private int endOfLine() {
        char type = line.charAt(0);
        if (type == '$' || type == '*') {
            long length = Long.parseLong(line, 1, line.length(), 10);
            line.setLength(0);
            if (type == '*' && length > 0) {
                elements += length - (elements > 0 ? 1 : 0);
                return 0;
            }
            if (type == '$' && length >= 0) {
                skipped = length + 2;
                return 0;
            }
            if (length < 0) {
                missing++;
            }
            return end();
        }
        if (type == '-' && error == null) {
            error = line.substring(1);
        }
        line.setLength(0);
        return end();
    }

    private int end() {
        if (elements > 0) {
            elements--;
        }
        return elements == 0 ? 1 : 0;
    }

    /** Returns the number of null replies. */
    long missing() {
        return missing;
    }

    /** Returns the first error reply, or null. */
    public @Nullable String error() {
        return error;
    }
}
