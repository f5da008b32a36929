package io.cairn.engine.rows;

import java.util.Arrays;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A forward scan that continues behind corrupt blocks, and reports the key ranges that it has left out.
 *
 * <p>A reported range has all rows that were left out, and may include intact ones from other files.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class SkippingCursor implements AutoCloseable {
    private final Function<byte[], RowCursor> opener;
    private final byte[] to;
    private final BiConsumer<byte[], byte[]> skipped;
    private @Nullable RowCursor cursor;
    private boolean hasSkipped;

    /**
     * Starts a scan at its first readable row.
     *
     * @param opener opens a cursor from a key to {@code to}
     * @param skipped receives the start (inclusive) and the end (exclusive) of each unreadable range
     */
    public SkippingCursor(
            Function<byte[], RowCursor> opener, byte[] from, byte[] to, BiConsumer<byte[], byte[]> skipped) {
        this.opener = opener;
        this.to = to;
        this.skipped = skipped;
        resume(from);
    }

    /** Starts a scan of a view that reads from disk, for work that can do without the unreadable rows. */
    public static SkippingCursor over(RowView view, Family family, byte[] from, byte[] to) {
        return new SkippingCursor(start -> view.cursor(family, start, to, ReadMode.DISK), from, to, (low, high) -> {
            // The store has recorded the corruption.
        });
    }

    /** Whether the scan has left out a range so far. */
    public boolean hasSkipped() {
        return hasSkipped;
    }

    /** Whether the scan is at a row. */
    public boolean valid() {
        return cursor != null && cursor.valid();
    }

    /** The key of the current row. */
    public byte[] key() {
        return current().key();
    }

    /** The current row. */
    public byte[] value() {
        return current().value();
    }

    /** The current meta row or its head. */
    public byte[] head() {
        return current().head();
    }

    /** The length of the current row. */
    public int valueBytes() {
        return current().valueBytes();
    }

    /** The first bytes of the current row, which must not be shorter. */
    public byte[] valuePrefix(int bytes) {
        return current().valuePrefix(bytes);
    }

    /** Moves to the next readable row. */
    public void next() {
        byte[] last = key();
        try {
            current().next();
        } catch (CorruptStoreException e) {
            resume(Arrays.copyOf(last, last.length + 1));
        }
    }

    private RowCursor current() {
        if (cursor == null) {
            throw new IllegalStateException("cursor is not positioned on a row");
        }
        return cursor;
    }

    private void resume(byte[] start) {
        byte[] from = start;
        while (!tryOpen(from)) {
            byte[] end = new CorruptRangeSearch(this::tryOpen, to).end(from);
            skipped.accept(from, end);
            hasSkipped = true;
            from = end;
        }
    }

    /** Moves to the first row at or after a key. Returns false if that needs a corrupt block. */
    private boolean tryOpen(byte[] from) {
        close();
        if (Arrays.compareUnsigned(from, to) >= 0) {
            return true;
        }
        try {
            cursor = opener.apply(from);
            cursor.seekToFirst();
            return true;
        } catch (RuntimeException e) {
            close();
            if (e instanceof CorruptStoreException) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public void close() {
        RowCursor open = cursor;
        cursor = null;
        if (open != null) {
            open.close();
        }
    }
}
