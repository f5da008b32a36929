package io.cairn.engine.types.json;

import io.cairn.engine.keyspace.state.SystemRows;
import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.element.CheckedRows;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Checks a document in rows: the text of each leaf, the counts and heights of each tree, each name index, and the total
 * length.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class DocumentCheck {
    private static final int BUFFER_BYTES = 64 << 10;

    private final Document document;
    private long usedRows = 1;

    private DocumentCheck(Document document) {
        this.document = document;
    }

    static void run(byte[] row, CheckedRows rows) {
        try (RowCursor cursor = rows.cursor(Family.ROWS)) {
            long stored = 0;
            for (; cursor.valid(); cursor.next()) {
                stored++;
            }
            DocumentCheck check =
                    new DocumentCheck(Document.open(DocumentRows.readOnly(key -> get(rows, cursor, key)), row));
            check.all();
            CheckedRows.require(check.usedRows <= stored, "two values share a row");
            rows.orphanedBesidesUsed(stored - check.usedRows, Family.ROWS, SystemRows.versionStart(rows.version()));
        }
        rows.expectNone(Family.SCORES);
    }

    private static byte @Nullable [] get(CheckedRows rows, RowCursor cursor, byte[] key) {
        rows.used(Family.ROWS, key);
        cursor.seek(key);
        return cursor.valid() && Arrays.equals(cursor.key(), key) ? cursor.value() : null;
    }

    /** Throws unless the text is canonical. It may have references if it is part of a document in rows. */
    static void requireCanonical(byte[] text, boolean mayHaveReferences) {
        TextBuffer plain = new TextBuffer(text.length);
        for (int at = 0; at < text.length; ) {
            int reference = mayHaveReferences ? JsonText.findReference(text, at, text.length) : text.length;
            plain.add(text, at, reference);
            at = reference;
            if (at < text.length) {
                at = JsonText.skip(text, at, text.length);
                plain.add('0');
            }
        }
        try {
            byte[] found = plain.toArray();
            JsonValue canonical = TextParser.parse(found, Integer.MAX_VALUE, TextBuffer.UNRESERVED)
                    .value();
            CheckedRows.require(
                    Arrays.equals(found, 0, found.length, canonical.bytes(), 0, canonical.to()),
                    "the JSON text is not canonical");
        } catch (InvalidJsonException e) {
            throw new CorruptStoreException("the JSON text is invalid: " + e.problem());
        }
    }

    private void all() {
        requireCanonical(document.root().bytes(), true);
        DocumentStream text =
                new DocumentStream(new TextParts(document.rows, document.root(), this::paged), document.length());
        byte[] buffer = new byte[BUFFER_BYTES];
        do {
            CheckedRows.require(text.read(buffer, 0, buffer.length) > 0, "the document has no text");
        } while (!text.isAtEnd());
    }

    private void paged(JsonValue value) {
        long count = node(value.id(), Nodes.height(document.rows.node(value.id())), value.opening());
        if (value.opening() == '{') {
            index(value, count);
        }
    }

    /** Checks a subtree and returns its count. */
    private long node(long id, int height, byte opening) {
        byte[] node = document.rows.node(id);
        usedRows++;
        CheckedRows.require(id <= document.rows.lastId(), "a row has an ID that is not allocated yet");
        CheckedRows.require(!Nodes.isEmpty(node) && Nodes.height(node) == height, "a node is empty or misplaced");
        if (height == 0) {
            CheckedRows.require(node[0] == opening, "a leaf is of another type than its value");
            requireCanonical(node, true);
        } else {
            CheckedRows.require(node.length % Nodes.ENTRY_BYTES == 1, "a branch is truncated");
            for (int child = 0; child < Nodes.children(node); child++) {
                long found = node(Nodes.childId(node, child), height - 1, opening);
                CheckedRows.requireCount("count of a subtree", Nodes.childCount(node, child), found);
            }
        }
        return Nodes.count(node);
    }

    /** Compares the entries with the members through a sum that does not depend on their order. */
    private void index(JsonValue object, long members) {
        NameIndex index = new NameIndex(document.rows, object.id(), members);
        long entries = 0;
        long sum = 0;
        for (int bucket = 0; bucket < index.buckets(); bucket++) {
            usedRows++;
            for (long entry : index.read(bucket)) {
                CheckedRows.require(index.bucketOf(entry) == bucket, "a name is in the wrong bucket");
                entries++;
                sum += mix(entry);
            }
        }
        CheckedRows.requireCount("number of members", members, entries);
        for (Items items = document.items(object, 0); items.next(); ) {
            sum -= mix(NameIndex.entry(items.name(), items.position()));
        }
        CheckedRows.require(sum == 0, "the name index does not match the members");
    }

    private static long mix(long entry) {
        long product = entry * 0x9E3779B97F4A7C15L;
        return (product ^ product >>> Integer.SIZE) * 0x9E3779B97F4A7C15L;
    }
}
