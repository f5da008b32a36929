package io.cairn.engine.rows;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;

/**
 * A cursor over sorted rows that are addressed by their index.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public final class IndexedCursor implements RowCursor {
    private final int size;
    private final IntFunction<byte[]> keys;
    private final IntFunction<byte[]> values;
    private int at = -1;

    public IndexedCursor(int size, IntFunction<byte[]> keys, IntFunction<byte[]> values) {
        this.size = size;
        this.keys = keys;
        this.values = values;
    }

    /** Creates a cursor without rows. */
    public static IndexedCursor empty() {
        List<byte[]> none = List.of();
        return new IndexedCursor(0, none::get, none::get);
    }

    /** Creates a cursor over the same keys that looks up the value of each. */
    public IndexedCursor withValues(UnaryOperator<byte[]> ofKey) {
        return new IndexedCursor(size, keys, index -> ofKey.apply(keys.apply(index)));
    }

    @Override
    public void seek(byte[] key) {
        at = 0;
        for (int high = size; at < high; ) {
            int middle = (at + high) >>> 1;
            if (Arrays.compareUnsigned(keys.apply(middle), key) < 0) {
                at = middle + 1;
            } else {
                high = middle;
            }
        }
    }

    @Override
    public void seekToFirst() {
        at = 0;
    }

    @Override
    public void seekToLast() {
        at = size - 1;
    }

    @Override
    public void seekForPrev(byte[] key) {
        seek(RowCursor.successor(key));
        at--;
    }

    @Override
    public boolean valid() {
        return at >= 0 && at < size;
    }

    @Override
    public void next() {
        at++;
    }

    @Override
    public void prev() {
        at--;
    }

    @Override
    public byte[] key() {
        return keys.apply(Objects.checkIndex(at, size));
    }

    @Override
    public byte[] value() {
        return values.apply(Objects.checkIndex(at, size));
    }

    @Override
    public void close() {
        // The rows belong to the caller.
    }
}
