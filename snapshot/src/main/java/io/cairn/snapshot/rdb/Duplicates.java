package io.cairn.snapshot.rdb;

import io.cairn.platform.heap.HeapLimit;
import io.cairn.snapshot.digest.Fingerprint;
import java.util.Arrays;

/**
 * Detects duplicate elements in one collection, using 128-bit hashes in an open-addressing table.
 *
 * <p>Only the first {@link #MAX_CHECKED} elements are checked, which limits the table to 8 MiB and to a small fraction
 * of the heap for a collection of any size.
 */
final class Duplicates {
    static final int MAX_CHECKED = (int) (HeapLimit.DUPLICATE_CHECK.bytes() / 32);

    private static final int FIRST_SLOTS = 64;

    private final Fingerprint fingerprint = new Fingerprint();
    private long[] high = new long[FIRST_SLOTS];
    private long[] low = new long[FIRST_SLOTS];
    private int size;

    /** Resets the table for the next collection. */
    void clear() {
        if (high.length > 16 * FIRST_SLOTS) {
            high = new long[FIRST_SLOTS];
            low = new long[FIRST_SLOTS];
        } else if (size > 0) {
            Arrays.fill(high, 0);
            Arrays.fill(low, 0);
        }
        size = 0;
    }

    /** Adds an element; returns false if it is a duplicate. */
    boolean add(byte[] element) {
        if (size == MAX_CHECKED) {
            return true;
        }
        fingerprint.reset(0).add(element).finish();
        // The lowest bit is set because a low half of zero marks an empty slot.
        if (!insert(fingerprint.high(), fingerprint.low() | 1)) {
            return false;
        }
        size++;
        if (2 * size > high.length) {
            grow();
        }
        return true;
    }

    private boolean insert(long newHigh, long newLow) {
        int mask = high.length - 1;
        int slot = (int) (newHigh & mask);
        while (low[slot] != 0) {
            if (low[slot] == newLow && high[slot] == newHigh) {
                return false;
            }
            slot = slot + 1 & mask;
        }
        high[slot] = newHigh;
        low[slot] = newLow;
        return true;
    }

    private void grow() {
        long[] oldHigh = high;
        long[] oldLow = low;
        high = new long[2 * oldHigh.length];
        low = new long[2 * oldLow.length];
        for (int i = 0; i < oldLow.length; i++) {
            if (oldLow[i] != 0) {
                insert(oldHigh[i], oldLow[i]);
            }
        }
    }
}
