package io.cairn.engine.keyspace.batch;

import java.util.Arrays;

/**
 * A set of stripe numbers, in an open-addressing hash table. The numbers are already hashes.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class StripeSet {
    private static final int INITIAL = 64;
    private static final int KEPT = 1 << 12;

    private int[] slots = new int[INITIAL]; // a stripe plus 1, or 0 if the slot is empty
    private int size;

    boolean contains(int stripe) {
        return size > 0 && slots[slot(slots, stripe)] != 0;
    }

    /** Allocates what the next {@link #add} needs, so that it cannot fail after a stripe has been locked. */
    void prepareAdd() {
        if (2 * size < slots.length) {
            return;
        }
        int[] larger = new int[2 * slots.length];
        for (int entry : slots) {
            if (entry != 0) {
                larger[slot(larger, entry - 1)] = entry;
            }
        }
        slots = larger;
    }

    /** Adds a stripe that is not in the set. */
    void add(int stripe) {
        prepareAdd();
        slots[slot(slots, stripe)] = stripe + 1;
        size++;
    }

    void clear() {
        if (size > 0) {
            size = 0;
            Arrays.fill(slots, 0);
            if (slots.length > KEPT) {
                slots = new int[INITIAL];
            }
        }
    }

    /** Returns the slot of a stripe, or the empty one where it belongs. */
    private static int slot(int[] table, int stripe) {
        int mask = table.length - 1;
        int at = stripe & mask;
        while (table[at] != 0 && table[at] != stripe + 1) {
            at = (at + 1) & mask;
        }
        return at;
    }
}
