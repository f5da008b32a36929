package io.cairn.engine.rows.cold;

import java.util.Arrays;

/**
 * A lossy set of the hashes of keys that have been added recently. The low half of a hash selects a slot, which stores the
 * high half.
 *
 * <p><i>Thread-safe.</i> A race or a collision can make an answer wrong, which must affect only performance.
 */
final class RecentKeys {
    private final char[] marks = new char[1 << Character.SIZE];

    void add(int hash) {
        marks[(char) hash] = mark(hash);
    }

    boolean contains(int hash) {
        return marks[(char) hash] == mark(hash);
    }

    /** Removes a hash, and returns whether the set has contained it. */
    boolean remove(int hash) {
        boolean wasContained = contains(hash);
        if (wasContained) {
            marks[(char) hash] = 0;
        }
        return wasContained;
    }

    void clear() {
        Arrays.fill(marks, (char) 0);
    }

    private static char mark(int hash) {
        return (char) (hash >>> Character.SIZE | 1);
    }
}
