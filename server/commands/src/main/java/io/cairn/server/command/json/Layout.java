package io.cairn.server.command.json;

import io.cairn.engine.types.json.JsonText;
import io.cairn.engine.types.json.TextBuffer;

/**
 * The whitespace that JSON.GET was asked to add.
 *
 * <p><i>Immutable.</i>
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record Layout(byte[] indent, byte[] newline, byte[] space) {
    boolean isCompact() {
        return indent.length + newline.length + space.length == 0;
    }

    /** Appends compact text to {@code out}, with a line for each item and each end of a container that has items. */
    TextBuffer apply(TextBuffer compact, TextBuffer out) {
        byte[] text = compact.bytes();
        int depth = 0;
        for (int at = 0; at < compact.length(); at++) {
            byte b = text[at];
            if (b == '"') {
                int end = JsonText.skipString(text, at, compact.length());
                out.add(text, at, end);
                at = end - 1;
            } else if (b == '[' || b == '{') {
                out.add(b);
                if (text[at + 1] == ']' || text[at + 1] == '}') {
                    out.add(text[++at]);
                } else {
                    line(out, ++depth);
                }
            } else if (b == ']' || b == '}') {
                line(out, --depth).add(b);
            } else if (b == ',') {
                line(out.add(b), depth);
            } else if (b == ':') {
                out.add(b).add(space);
            } else {
                out.add(b);
            }
        }
        return out;
    }

    private TextBuffer line(TextBuffer out, int depth) {
        out.add(newline);
        for (int i = 0; i < depth && indent.length > 0; i++) {
            out.add(indent);
        }
        return out;
    }
}
