package io.cairn.engine.types.stream;

import io.cairn.engine.entry.StreamId;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.types.element.Packed;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a stream's entries in ascending or descending ID order.
 *
 * <p>{@link #next()} advances, and {@link #id()} and {@link #words()} describe the current entry. Entries that the
 * cursor has passed may be deleted during the iteration. The cursor must be closed.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class EntryCursor implements AutoCloseable {
    private final @Nullable RowCursor rows;
    private final boolean reverse;
    private boolean begun;

    EntryCursor(@Nullable RowCursor rows, boolean reverse) {
        this.rows = rows;
        this.reverse = reverse;
    }

    /** Advances to the next entry and returns false after the last. */
    public boolean next() {
        RowCursor cursor = rows;
        if (cursor == null) {
            return false;
        }
        if (!begun) {
            begun = true;
            if (reverse) {
                cursor.seekToLast();
            } else {
                cursor.seekToFirst();
            }
        } else if (reverse) {
            cursor.prev();
        } else {
            cursor.next();
        }
        return cursor.valid();
    }

    /** The entry's id. */
    public StreamId id() {
        return StreamRows.id(on().key());
    }

    /** Returns a single-use reader of the entry's alternating fields and values. */
    public Packed words() {
        return new Packed(on().value(), 0);
    }

    byte[] key() {
        return on().key();
    }

    private RowCursor on() {
        RowCursor cursor = rows;
        if (cursor == null) {
            throw new IllegalStateException("cursor is not on an entry");
        }
        return cursor;
    }

    @Override
    public void close() {
        RowCursor cursor = rows;
        if (cursor != null) {
            cursor.close();
        }
    }
}
