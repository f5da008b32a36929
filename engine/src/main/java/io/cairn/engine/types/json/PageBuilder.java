package io.cairn.engine.types.json;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/**
 * Moves the long parts of a value into pages, from the inside out, and yields the stored text that remains. A container
 * that is short apart from its paged items stays in that text. Each row is written once, and none is read.
 *
 * <p>For each open value, it keeps one leaf, 16 bytes per written leaf and 16 bytes per member.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class PageBuilder implements TextSplitter.Listener {
    /** A container or string that has been opened. */
    private static final class Open {
        final byte opening;
        final byte[] name;
        final TextBuffer leaf = new TextBuffer(0);
        final TextBuffer branch = new TextBuffer(0).add(1);
        final NameIndex.Builder names = new NameIndex.Builder();
        int leafItems;

        Open(byte opening, byte[] name) {
            this.opening = opening;
            this.name = name;
            leaf.add(opening);
        }
    }

    private final DocumentRows rows;
    private final Deque<Open> stack = new ArrayDeque<>();
    private byte[] result = {};
    private long textBytes;

    PageBuilder(DocumentRows rows) {
        this.rows = rows;
    }

    /** Returns the splitter through which the text must be passed. */
    TextSplitter input() {
        return new TextSplitter(Nodes.PAGE_BYTES, this);
    }

    /** Returns the stored text of the value, which is at most a page long. */
    JsonValue result() {
        return JsonValue.of(result);
    }

    /** Returns the length of the input. */
    long inputBytes() {
        return textBytes;
    }

    @Override
    public void value(byte[] text, int name, int from, int to) {
        textBytes += to - name;
        add(text, name, from, to);
    }

    private void add(byte[] text, int name, int from, int to) {
        Open parent = stack.peek();
        if (parent == null) {
            result = Arrays.copyOfRange(text, from, to);
            return;
        }
        if (parent.leafItems > 0) {
            textBytes++;
            if (to - name > Nodes.PAGE_BYTES - parent.leaf.length() - 2) {
                writeLeaf(parent);
            }
        }
        if (parent.opening == '{') {
            parent.names.add(text, name, from - 1);
        }
        JsonText.addItems(parent.leaf, text, name, to);
        parent.leafItems++;
    }

    @Override
    public void open(byte[] text, int name, int from) {
        textBytes += from - name + 2;
        stack.push(new Open(text[from], Arrays.copyOfRange(text, name, from)));
    }

    @Override
    public void characters(byte[] text, int from, int to) {
        textBytes += to - from;
        Open string = stack.element();
        string.leaf.add(text, from, to);
        string.leafItems = JsonText.count(string.leaf.bytes(), 0, string.leaf.length() + 1);
        writeLeaf(string);
    }

    private void writeLeaf(Open value) {
        long id = rows.newId();
        value.leaf.add(JsonText.closing(value.opening));
        rows.node(id, Arrays.copyOf(value.leaf.bytes(), value.leaf.length()));
        value.branch.addLong(id).addLong(value.leafItems);
        value.leaf.truncate(1);
        value.leafItems = 0;
    }

    @Override
    public void close() {
        Open value = stack.pop();
        long[] entries = value.names.entries();
        TextBuffer item = new TextBuffer(0).add(value.name);
        if (value.branch.length() == 1 && value.leaf.length() < Nodes.PAGE_BYTES) {
            item.add(value.leaf.bytes(), 0, value.leaf.length()).add(JsonText.closing(value.opening));
        } else {
            if (value.leafItems > 0) {
                writeLeaf(value);
            }
            long id = rows.newId();
            new PageTree(rows).setRoot(id, value.branch.toArray());
            if (value.opening == '{') {
                new NameIndex(rows, id, entries.length).create(entries);
            }
            item.add(JsonText.reference(value.opening, id));
        }
        add(item.bytes(), 0, value.name.length, item.length());
    }
}
