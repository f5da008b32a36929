package io.cairn.engine.types.list;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowView;
import io.cairn.engine.rows.WouldBlockException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Iterates in either direction over the blocks that cover a range of list positions.
 *
 * <p>The first blocks are read with point lookups, since opening a cursor costs as much as a dozen of them. Longer
 * reads switch to a cursor, unless the list is cached.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class ListBlocks implements AutoCloseable {
    /** The length of a block's key. Keys of items in their own rows are longer. */
    static final int KEY_BYTES = 16;

    private static final int SINGLE_READS = 16;

    private final RowView view;
    private final long version;
    private final long from;
    private final long to;
    private final boolean backward;
    private final long singleReads;
    private long number;
    private int read;
    private byte @Nullable [] block;
    private @Nullable RowCursor cursor;

    /** Covers the positions {@code from} to {@code to} inclusive, or nothing if {@code from > to}. */
    ListBlocks(RowView view, long version, long from, long to, boolean backward, boolean isCached) {
        this.singleReads = isCached ? Long.MAX_VALUE : SINGLE_READS;
        this.view = view;
        this.version = version;
        this.from = from;
        this.to = to;
        this.backward = backward;
        this.number = backward ? ListBlock.number(to) + 1 : ListBlock.number(from) - 1;
    }

    /** Advances to the next block and returns false after the last. */
    boolean next() {
        long following = backward ? number - 1 : number + 1;
        if (from > to || following < ListBlock.number(from) || following > ListBlock.number(to)) {
            return false;
        }
        number = following;
        read++;
        byte[] found = read <= singleReads ? single() : fromCursor();
        if (found == null) {
            throw ListRows.missing(version, first());
        }
        block = found;
        return true;
    }

    private byte @Nullable [] single() {
        byte[] key = ListRows.key(version, number);
        if (read == 1) {
            reading(key, false);
        }
        try {
            return view.get(Family.ROWS, key, ReadMode.DISK);
        } catch (WouldBlockException e) {
            reading(key, true);
            throw e;
        }
    }

    /** Gives a read-ahead hint without an upper bound, since the caller may continue past the range. */
    private void reading(byte[] key, boolean missed) {
        view.reading(Family.ROWS, key, ListRows.key(version, backward ? Long.MIN_VALUE : Long.MAX_VALUE), missed);
    }

    private byte @Nullable [] fromCursor() {
        RowCursor rows = cursor;
        byte[] key = ListRows.key(version, number);
        if (rows == null) {
            rows = open(key);
        } else {
            step(rows);
        }
        while (rows.valid() && rows.key().length > KEY_BYTES) {
            step(rows);
        }
        return rows.valid() && Arrays.equals(rows.key(), key) ? rows.value() : null;
    }

    private RowCursor open(byte[] key) {
        RowCursor rows = backward
                ? view.cursor(
                        Family.ROWS,
                        ListRows.key(version, ListBlock.number(from)),
                        ListRows.key(version, number + 1),
                        ReadMode.DISK)
                : view.cursor(Family.ROWS, key, ListRows.key(version, ListBlock.number(to) + 1), ReadMode.DISK);
        cursor = rows;
        if (backward) {
            rows.seekToLast();
        } else {
            rows.seekToFirst();
        }
        return rows;
    }

    private void step(RowCursor rows) {
        if (backward) {
            rows.prev();
        } else {
            rows.next();
        }
    }

    /** A reader of the block. */
    ListBlock block() {
        byte[] found = block;
        if (found == null) {
            throw new IllegalStateException("before the first block");
        }
        return new ListBlock(found);
    }

    /** First position of the range that is in the block. */
    long first() {
        return Math.max(from, ListBlock.position(number));
    }

    /** Last position of the range that is in the block. */
    long last() {
        return Math.min(to, ListBlock.position(number) + ListBlock.SLOTS - 1);
    }

    @Override
    public void close() {
        RowCursor open = cursor;
        if (open != null) {
            open.close();
        }
    }
}
