package io.cairn.engine.types.json;

import java.util.BitSet;

/**
 * Cuts the stored text of one value at the borders of subtrees. A value up to a given length is passed on whole. A
 * longer one is opened, and its items or characters follow. The text may arrive in parts, of which little is kept.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class TextSplitter implements TextOutput {
    /** Receives the pieces. A member's name and colon lie between {@code name} and {@code from}. */
    interface Listener {
        /** Receives a whole value. */
        void value(byte[] text, int name, int from, int to);

        /** Starts the container or string whose opening byte is at {@code from}. */
        void open(byte[] text, int name, int from);

        /** Receives whole characters of the open string. */
        void characters(byte[] text, int from, int to);

        /** Ends the value that was opened last. */
        void close();
    }

    private final int maxBytes;
    private final Listener listener;
    private final TextBuffer pending = new TextBuffer(0);
    private final BitSet isObject = new BitSet();
    private int leftOver;
    private int depth;
    private boolean isInString;

    TextSplitter(int maxBytes, Listener listener) {
        this.maxBytes = maxBytes;
        this.listener = listener;
    }

    /** Takes a part of the text that is not the last. */
    @Override
    public void write(byte[] text, int from, int to) {
        pending.add(text, from, to);
        if (pending.length() / 2 >= leftOver) { // A very long name is not scanned again for each part.
            pending.removeFirst(split(pending.bytes(), 0, pending.length(), false));
            leftOver = pending.length();
        }
    }

    /** Takes the last part of the text, which may be all of it. */
    void finish(byte[] text, int from, int to) {
        if (pending.length() == 0) {
            split(text, from, to, true);
        } else {
            pending.add(text, from, to);
            split(pending.bytes(), 0, pending.length(), true);
        }
    }

    /** Returns the index up to which the text has been passed on. */
    private int split(byte[] text, int at, int end, boolean isLast) {
        int lookAhead = isLast ? 0 : 2 * maxBytes;
        while (end - at > lookAhead) {
            byte b = text[at];
            if (isInString ? b == '"' : b == ']' || b == '}') {
                depth--;
                isInString = false;
                listener.close();
                at++;
            } else if (isInString) {
                int to = JsonText.skipCharacters(text, at, at + Math.min(maxBytes, end - at));
                listener.characters(text, at, to);
                at = to;
            } else if (b == ',') {
                at++;
            } else {
                int from = isObject.get(depth) ? JsonText.skipString(text, at, end) + 1 : at;
                if ((isObject.get(depth) && from == 0) || end - from <= lookAhead) {
                    break;
                }
                at = item(text, at, from, from + Math.min(maxBytes, end - from));
            }
        }
        return at;
    }

    private int item(byte[] text, int name, int from, int limit) {
        int to = JsonText.skip(text, from, limit);
        if (to >= 0) {
            listener.value(text, name, from, to);
            return to;
        }
        isObject.set(++depth, text[from] == '{');
        isInString = text[from] == '"';
        listener.open(text, name, from);
        return from + 1;
    }
}
