package io.cairn.engine.types.json;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the canonical text of a value part by part, and resolves its references. It holds one leaf for each paged value
 * that encloses the current part.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class TextParts {
    private static final byte[] COMMA = {','};

    /** The unread text of the outermost value, or of the current leaf of a paged one without its closing byte. */
    private static final class Frame {
        final @Nullable Leaves leaves;
        byte[] text = {};
        int at;
        int end;

        Frame(@Nullable Leaves leaves) {
            this.leaves = leaves;
        }
    }

    private final DocumentRows rows;
    private final Consumer<JsonValue> onPaged;
    private final Deque<Frame> stack = new ArrayDeque<>();
    private byte[] bytes = {};
    private int from;
    private int to;

    /** Creates a reader that passes each reference to {@code onPaged} before it follows it. */
    TextParts(DocumentRows rows, JsonValue value, Consumer<JsonValue> onPaged) {
        this.rows = rows;
        this.onPaged = onPaged;
        Frame outermost = new Frame(null);
        outermost.text = value.bytes();
        outermost.at = value.from();
        outermost.end = value.to();
        stack.push(outermost);
    }

    /** Moves to the next part, which is not empty. Returns false at the end. */
    boolean next() {
        for (Frame frame = stack.peek(); frame != null; frame = stack.peek()) {
            if (frame.at < frame.end) {
                int start = frame.at;
                frame.at = JsonText.findReference(frame.text, start, frame.end);
                if (frame.at > start) {
                    return part(frame.text, start, frame.at);
                }
                JsonValue paged = JsonValue.at(frame.text, start, frame.end);
                frame.at = paged.to();
                onPaged.accept(paged);
                stack.push(new Frame(new Leaves(rows, rows.node(paged.id()), 0)));
                continue;
            }
            byte[] leaf = frame.leaves == null ? null : frame.leaves.next();
            if (leaf == null) {
                stack.pop();
                return frame.leaves != null && part(frame.text, frame.end, frame.end + 1);
            }
            boolean isFirst = frame.text.length == 0;
            frame.text = leaf;
            frame.at = 1;
            frame.end = leaf.length - 1;
            if (isFirst || leaf[0] != '"') {
                return part(isFirst ? leaf : COMMA, 0, 1);
            }
        }
        return false;
    }

    private boolean part(byte[] text, int start, int end) {
        bytes = text;
        from = start;
        to = end;
        return true;
    }

    byte[] bytes() {
        return bytes;
    }

    int from() {
        return from;
    }

    int to() {
        return to;
    }
}
