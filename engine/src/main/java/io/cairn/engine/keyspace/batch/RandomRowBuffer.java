package io.cairn.engine.keyspace.batch;

import io.cairn.engine.rows.RowCursor;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A per-batch buffer of rows drawn at random from one collection. Drawing several at once overlaps their CPU cache
 * misses.
 *
 * <p>A collection's rows are read under its key's stripe, so a draw remains valid for the rest of the batch. The caller
 * filters out rows that the batch itself has deleted.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class RandomRowBuffer {
    private static final int FIRST = 4;
    private static final int MAX = 64;
    private static final int GROWTH = 4;
    private static final byte[] NONE = new byte[0];

    private byte[] collection = NONE;
    private List<RowCursor.Pick> drawn = List.of();
    private int next;
    private int wanted = FIRST; // grows with each refill, as the number of draws is unknown

    /**
     * Returns the next drawn row.
     *
     * @param from the lower bound of the collection's rows
     * @param draw draws about the given number of rows, or none if that is not possible
     */
    RowCursor.@Nullable Pick next(byte[] from, IntFunction<List<RowCursor.Pick>> draw) {
        if (!Arrays.equals(collection, from)) {
            clear();
            collection = from;
        }
        if (next == drawn.size()) {
            drawn = draw.apply(wanted);
            next = 0;
            wanted = Math.min(MAX, wanted * GROWTH);
        }
        return drawn.isEmpty() ? null : drawn.get(next++);
    }

    void clear() {
        collection = NONE;
        drawn = List.of();
        next = 0;
        wanted = FIRST;
    }
}
