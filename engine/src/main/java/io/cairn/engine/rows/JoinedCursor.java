package io.cairn.engine.rows;

import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over {@link Family#META} that returns complete rows in place of heads ({@link SplitRow}). A second cursor
 * follows it through {@link Family#VALUES}, so a forward scan reads the values sequentially. Nothing may write to the
 * range meanwhile.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class JoinedCursor implements RowCursor {
    private final RowCursor metas;
    private final Supplier<RowCursor> opener;
    private @Nullable RowCursor values;

    /** Takes ownership of a META cursor. The VALUES cursor for the same range is opened when the first head is read. */
    public JoinedCursor(RowCursor metas, Supplier<RowCursor> values) {
        this.metas = metas;
        this.opener = values;
    }

    /** Opens a cursor over a range of a view's keys. */
    public static JoinedCursor over(RowView view, byte[] from, byte @Nullable [] to, ReadMode mode) {
        return new JoinedCursor(
                view.cursor(Family.META, from, to, mode), () -> view.cursor(Family.VALUES, from, to, mode.once()));
    }

    @Override
    public byte[] value() {
        byte[] row = metas.value();
        return SplitRow.isHead(row) ? SplitRow.join(row, valueRow()) : row;
    }

    @Override
    public byte[] head() {
        return metas.value();
    }

    /** Returns the value row of the current key, or null if it has none. */
    public byte @Nullable [] valueRow() {
        byte[] key = metas.key();
        RowCursor rows = values;
        if (rows == null) {
            rows = opener.get();
            values = rows;
        } else if (rows.valid() && Arrays.compareUnsigned(rows.key(), key) < 0) {
            rows.next();
        }
        if (!isAt(rows, key)) {
            rows.seek(key);
        }
        return isAt(rows, key) ? rows.value() : null;
    }

    private static boolean isAt(RowCursor rows, byte[] key) {
        return rows.valid() && Arrays.equals(rows.key(), key);
    }

    @Override
    public void seek(byte[] key) {
        metas.seek(key);
    }

    @Override
    public void seekToFirst() {
        metas.seekToFirst();
    }

    @Override
    public void seekToLast() {
        metas.seekToLast();
    }

    @Override
    public void seekForPrev(byte[] key) {
        metas.seekForPrev(key);
    }

    @Override
    public boolean valid() {
        return metas.valid();
    }

    @Override
    public void next() {
        metas.next();
    }

    @Override
    public void prev() {
        metas.prev();
    }

    @Override
    public byte[] key() {
        return metas.key();
    }

    @Override
    public void close() {
        metas.close();
        if (values != null) {
            values.close();
        }
    }
}
