package io.cairn.engine.types;

import io.cairn.engine.rows.Family;
import io.cairn.engine.rows.IndexedCursor;
import io.cairn.engine.rows.MergedCursor;
import io.cairn.engine.rows.ReadMode;
import io.cairn.engine.rows.RowCursor;
import io.cairn.engine.rows.RowRange;
import io.cairn.engine.rows.RowView;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A view that has all rows of one range in the heap, and reads any other row from the view that they came from.
 *
 * <p><i>Immutable.</i>
 */
record LoadedRows(RowView source, RowRange range, List<byte[]> keys, List<byte[]> values) implements RowView {
    @Override
    public byte @Nullable [] get(Family family, byte[] key, ReadMode mode) {
        if (!covers(family, key)) {
            return source.get(family, key, mode);
        }
        int index = search(key);
        return index < 0 ? null : values.get(index);
    }

    @Override
    public RowCursor cursor(Family family, byte[] from, byte @Nullable [] to, ReadMode mode) {
        if (!covers(family, from)) {
            return source.cursor(family, from, to, mode);
        }
        int first = ceiling(from);
        int size = Math.max(0, (to == null ? keys.size() : ceiling(to)) - first);
        RowCursor loaded = new IndexedCursor(size, at -> keys.get(first + at), at -> values.get(first + at));
        return to != null && Arrays.compareUnsigned(to, range.to()) <= 0
                ? loaded
                : new MergedCursor(List.of(loaded), source.cursor(family, range.to(), to, mode));
    }

    private boolean covers(Family family, byte[] key) {
        return family == range.family()
                && Arrays.compareUnsigned(range.from(), key) <= 0
                && Arrays.compareUnsigned(key, range.to()) < 0;
    }

    private int search(byte[] key) {
        return Collections.binarySearch(keys, key, Arrays::compareUnsigned);
    }

    private int ceiling(byte[] key) {
        int index = search(key);
        return index < 0 ? -index - 1 : index;
    }

    @Override
    public void close() {
        // The source belongs to the caller.
    }
}
