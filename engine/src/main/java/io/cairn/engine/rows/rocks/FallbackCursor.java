package io.cairn.engine.rows.rocks;

import io.cairn.engine.rows.CorruptStoreException;
import io.cairn.engine.rows.RowCursor;
import java.util.Arrays;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A cursor that repeats a move with a second cursor if the first meets corruption, and then stays with the second.
 *
 * <p><i>Confined to the calling thread.</i>
 */
final class FallbackCursor implements RowCursor {
    private RowCursor rows;
    private @Nullable Supplier<RowCursor> fallback;

    FallbackCursor(RowCursor rows, Supplier<RowCursor> fallback) {
        this.rows = rows;
        this.fallback = fallback;
    }

    private RowCursor fallBack(CorruptStoreException cause) {
        Supplier<RowCursor> other = fallback;
        if (other == null) {
            throw cause;
        }
        RowCursor opened = other.get();
        rows.close();
        rows = opened;
        fallback = null;
        return opened;
    }

    @Override
    public void seek(byte[] key) {
        try {
            rows.seek(key);
        } catch (CorruptStoreException e) {
            fallBack(e).seek(key);
        }
    }

    @Override
    public void seekToFirst() {
        try {
            rows.seekToFirst();
        } catch (CorruptStoreException e) {
            fallBack(e).seekToFirst();
        }
    }

    @Override
    public void seekToLast() {
        try {
            rows.seekToLast();
        } catch (CorruptStoreException e) {
            fallBack(e).seekToLast();
        }
    }

    @Override
    public void seekForPrev(byte[] key) {
        try {
            rows.seekForPrev(key);
        } catch (CorruptStoreException e) {
            fallBack(e).seekForPrev(key);
        }
    }

    @Override
    public void next() {
        byte[] last = rows.key();
        try {
            rows.next();
        } catch (CorruptStoreException e) {
            fallBack(e).seek(RowCursor.successor(last));
        }
    }

    @Override
    public void prev() {
        byte[] last = rows.key();
        try {
            rows.prev();
        } catch (CorruptStoreException e) {
            fallBack(e).seekForPrev(last);
            if (rows.valid() && Arrays.equals(rows.key(), last)) {
                rows.prev();
            }
        }
    }

    @Override
    public boolean valid() {
        return rows.valid();
    }

    @Override
    public byte[] key() {
        return rows.key();
    }

    @Override
    public byte[] value() {
        return rows.value();
    }

    @Override
    public int valueBytes() {
        return rows.valueBytes();
    }

    @Override
    public byte[] valuePrefix(int bytes) {
        return rows.valuePrefix(bytes);
    }

    @Override
    public void close() {
        rows.close();
    }
}
