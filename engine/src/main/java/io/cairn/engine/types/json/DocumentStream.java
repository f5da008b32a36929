package io.cairn.engine.types.json;

import io.cairn.engine.types.element.CheckedRows;
import java.io.InputStream;

/**
 * The canonical text of a document as a stream. It fails rather than differ from the length that the meta row states,
 * which an RDB file announces first.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class DocumentStream extends InputStream {
    private static final String WRONG_LENGTH = "the text of a JSON document does not have the stored length";

    private final TextParts parts;
    private long left;
    private int at;

    DocumentStream(TextParts parts, long length) {
        this.parts = parts;
        this.left = length;
    }

    @Override
    public int read() {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] into, int offset, int max) {
        int count = 0;
        while (count < max && left > 0) {
            if (at == parts.to()) {
                CheckedRows.require(parts.next(), WRONG_LENGTH);
                at = parts.from();
            }
            int step = Math.min(max - count, parts.to() - at);
            System.arraycopy(parts.bytes(), at, into, offset + count, step);
            at += step;
            count += step;
            left -= step;
            CheckedRows.require(left > 0 || (left == 0 && at == parts.to() && !parts.next()), WRONG_LENGTH);
        }
        return count == 0 && max > 0 ? -1 : count;
    }

    /** Returns whether the whole text has been read. */
    boolean isAtEnd() {
        return left == 0;
    }
}
