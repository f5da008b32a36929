package io.cairn.engine.types.json;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;

/**
 * Changes a {@link Document}. A path has the position of an item in each container from the root on, and must lead to a
 * value of the right type. New values are canonical and have no references.
 *
 * <p>A change rewrites the text that holds the value, up to the nearest paged value around it. Rows are written and
 * deleted at once, so the document has no unused ones, and {@link #finish} returns the meta row for the caller to set.
 *
 * <p><i>Confined to the batch's thread.</i>
 */
public final class DocumentEditor {
    /** A paged value returns into its parent's text at this length, well below the one at which it left. */
    private static final int UNPAGED_BYTES = Nodes.PAGE_BYTES / 4;

    private static final int REPACKED_BYTES = Document.PACKED_MAX_BYTES / 2;
    private static final byte[] NO_ITEMS = {};

    private final Document document;
    private final DocumentRows rows;
    private final PageTree tree;

    /** Creates an editor for a document whose key is locked for writing. */
    public DocumentEditor(Document document) {
        this.document = document;
        this.rows = document.rows;
        this.tree = new PageTree(rows);
    }

    /** Replaces a value. The rows of a replaced root are left to the garbage collector. */
    public void replace(long[] path, JsonValue value) {
        if (path.length == 0) {
            rows.abandon();
            document.lengthen(value.length() - document.length());
            document.root(fit(value));
            return;
        }
        edit(path, old -> {
            document.lengthen(value.length() - release(old));
            return value;
        });
    }

    /** Replaces the elements of an array from {@code first} to {@code end} (exclusive) with others. */
    public void splice(long[] path, long first, long end, List<JsonValue> elements) {
        edit(path, array -> {
            long before = document.count(array);
            Items removed = document.items(array, first);
            for (long i = first; i < end && removed.next(); i++) {
                document.lengthen(-release(removed.value()));
            }
            TextBuffer items = new TextBuffer(0);
            for (JsonValue element : elements) {
                JsonValue stored = fit(element);
                (items.length() > 0 ? items.add(',') : items).add(stored.bytes(), stored.from(), stored.to());
                document.lengthen(element.length());
            }
            countCommas(before, before - (end - first) + elements.size());
            return splice(array, first, end, items.toArray());
        });
    }

    /** Adds a member at the end of an object that has none of that name. */
    public void addMember(long[] path, JsonValue name, JsonValue value) {
        edit(path, object -> {
            long before = document.count(object);
            JsonValue stored = fit(value);
            TextBuffer member = new TextBuffer(name.length() + 1L + stored.length());
            member.add(name.bytes(), name.from(), name.to()).add(':');
            member.add(stored.bytes(), stored.from(), stored.to());
            document.lengthen(name.length() + 1L + value.length());
            countCommas(before, before + 1);
            if (object.isPaged()) {
                new NameIndex(rows, object.id(), before).add(name);
            }
            return splice(object, before, before, member.toArray());
        });
    }

    /** Removes an element, or a member. As in Redis, the object's last member then takes its place. */
    public void remove(long[] path) {
        long position = path[path.length - 1];
        edit(Arrays.copyOf(path, path.length - 1), container -> {
            long before = document.count(container);
            Items removed = item(container, position);
            document.lengthen(-removed.nameBytes() - release(removed.value()));
            countCommas(before, before - 1);
            if (container.opening() == '[') {
                return splice(container, position, position + 1, NO_ITEMS);
            }
            Items last = item(container, before - 1);
            if (container.isPaged()) {
                new NameIndex(rows, container.id(), before).remove(removed.name(), position, last.name());
            }
            JsonValue rest = splice(container, before - 1, before, NO_ITEMS);
            return position == before - 1 ? rest : splice(rest, position, position + 1, last.with(last.value()));
        });
    }

    /** Appends the characters of {@code suffix} to a string. */
    public void append(long[] path, JsonValue suffix) {
        edit(path, string -> {
            long end = document.count(string);
            document.lengthen(suffix.length() - 2);
            return splice(string, end, end, Arrays.copyOfRange(suffix.bytes(), suffix.from() + 1, suffix.to() - 1));
        });
    }

    /** Returns the meta row of the changed document, which is packed again if it has become short. */
    public byte[] finish(long expireAtMillis) {
        if (rows.hasVersion() && document.length() <= REPACKED_BYTES) {
            TextBuffer text = new TextBuffer(document.length());
            document.appendText(document.root(), text);
            rows.abandon();
            document.root(JsonValue.of(text.toArray()));
        }
        return document.metaRow(expireAtMillis);
    }

    private void countCommas(long itemsBefore, long itemsAfter) {
        document.lengthen(Math.max(itemsAfter - 1, 0) - Math.max(itemsBefore - 1, 0));
    }

    /** Applies a change to a value, and passes its new stored text outwards until a reference absorbs it. */
    private void edit(long[] path, UnaryOperator<JsonValue> change) {
        JsonValue[] values = new JsonValue[path.length + 1];
        Items[] items = new Items[path.length];
        values[0] = document.root();
        for (int depth = 0; depth < path.length; depth++) {
            items[depth] = item(values[depth], path[depth]);
            values[depth + 1] = items[depth].value();
        }
        JsonValue changed = fit(change.apply(values[path.length]));
        for (int depth = path.length - 1; !changed.equals(values[depth + 1]); depth--) {
            if (depth < 0) {
                document.root(changed);
                return;
            }
            changed = fit(splice(values[depth], path[depth], path[depth] + 1, items[depth].with(changed)));
        }
    }

    private Items item(JsonValue container, long position) {
        return Objects.requireNonNull(document.item(container, position), "no item has that position");
    }

    private JsonValue splice(JsonValue value, long first, long end, byte[] items) {
        if (value.isPaged()) {
            tree.splice(value, first, end, items);
            return value;
        }
        return JsonValue.of(JsonText.splice(value.bytes(), value.from(), value.to(), first, end, items));
    }

    /** Returns the stored text for a value: a long one is paged, and a short one no longer is. */
    private JsonValue fit(JsonValue value) {
        if (value.isPaged()) {
            byte[] node = rows.node(value.id());
            if (!Nodes.isLeaf(node) || node.length > UNPAGED_BYTES) {
                return value;
            }
            deleteRows(value, node);
            return JsonValue.of(node);
        }
        if (value.length() <= (rows.hasVersion() ? Nodes.PAGE_BYTES : Document.PACKED_MAX_BYTES)) {
            return value;
        }
        PageBuilder builder = new PageBuilder(rows);
        builder.input().finish(value.bytes(), value.from(), value.to());
        return builder.result();
    }

    /** Deletes the rows of a value, and returns the length of its canonical text. */
    private long release(JsonValue value) {
        if (document.isComplete(value)) {
            return value.length();
        }
        Deque<JsonValue> references = new ArrayDeque<>();
        TextParts parts = new TextParts(
                rows, value, paged -> references.add(JsonValue.of(JsonText.reference(paged.opening(), paged.id()))));
        long length = 0;
        while (parts.next()) {
            length += parts.to() - parts.from();
        }
        references.forEach(paged -> deleteRows(paged, rows.node(paged.id())));
        return length;
    }

    private void deleteRows(JsonValue paged, byte[] root) {
        if (paged.opening() == '{') {
            new NameIndex(rows, paged.id(), Nodes.count(root)).drop();
        }
        tree.delete(paged.id(), Nodes.height(root));
    }
}
