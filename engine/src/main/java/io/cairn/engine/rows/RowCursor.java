package io.cairn.engine.rows;

import java.util.Arrays;

/**
 * An iterator over the rows of one column family, in unsigned byte order, within bounds that are fixed at creation.
 *
 * <p>On a checkpoint it shows the rows as of the checkpoint. On a live store it is weakly consistent: rows that do not
 * change are returned once and in order, and concurrently written rows may be seen in their old or new state. A caller
 * that needs more must exclude writers, as a batch does by holding the lock stripe of a collection.
 *
 * <p>The initial position is undefined, so call a seek method first. With {@link ReadMode#MEMORY}, every move may
 * throw {@link WouldBlockException}. A cursor must be closed.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public interface RowCursor extends AutoCloseable {
    /** Moves to the first row whose key is at or after {@code key} and within the bounds. */
    void seek(byte[] key);

    /** Moves to the first row within the bounds. */
    void seekToFirst();

    /** Moves to the last row within the bounds. */
    void seekToLast();

    /** Moves to the last row whose key is at or before {@code key} and within the bounds. */
    void seekForPrev(byte[] key);

    /** Whether the cursor is positioned on a row. */
    boolean valid();

    /** Moves to the next row. The cursor must be {@link #valid()}. */
    void next();

    /** Moves to the previous row. The cursor must be {@link #valid()}. */
    void prev();

    /** The current key. The array remains valid after the cursor moves, and must not be modified. */
    byte[] key();

    /** The current value. The array must not be modified. */
    byte[] value();

    /**
     * The result of {@link #pick}: the row at a given index within a range.
     *
     * @param count number of rows in the range, capped at the limit that was passed
     * @param key empty if the range has too few rows
     */
    record Pick(int count, byte[] key, byte[] value) {
        /** The placeholder for a missing key or value. */
        static final byte[] NONE = new byte[0];
    }

    /**
     * Counts the rows from {@code low} (inclusive) to {@code high} (exclusive) and returns one of them. The cursor must
     * be repositioned with a seek afterwards.
     *
     * @param index zero-based index of the wanted row
     * @param limit limit at which counting stops; must be greater than {@code index}
     */
    default Pick pick(byte[] low, byte[] high, int index, int limit) {
        byte[] pickedKey = Pick.NONE;
        byte[] pickedValue = Pick.NONE;
        int count = 0;
        for (seek(low); valid() && count < limit; next()) {
            byte[] key = key();
            if (Arrays.compareUnsigned(key, high) >= 0) {
                break;
            }
            if (count == index) {
                pickedKey = key;
                pickedValue = value();
            }
            count++;
        }
        return new Pick(count, pickedKey, pickedValue);
    }

    /** Like {@link #value}, but may return the {@linkplain SplitRow head} of a meta row instead of reading its value. */
    default byte[] head() {
        return value();
    }

    /** The length of the current value. */
    default int valueBytes() {
        return value().length;
    }

    /** Whether the current row is a deletion. Only {@link MergedCursor#withTombstones} reports those. */
    default boolean isTombstone() {
        return false;
    }

    /** The first {@code bytes} bytes of the current value, which must not be shorter. The rest need not be copied. */
    default byte[] valuePrefix(int bytes) {
        return Arrays.copyOf(value(), bytes);
    }

    @Override
    void close();

    /** Returns the smallest key that is greater than {@code key}. */
    static byte[] successor(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }
}
