package io.cairn.engine.rows.cold;

import java.util.Arrays;

/**
 * The hashes of the keys that the point reader has recently declined. A command makes several attempts to load its key,
 * and the later ones go straight to RocksDB.
 *
 * <p><i>Thread-safe.</i> A race or a collision only changes which of the two looks a key up.
 */
final class DeclinedKeys {
    private static final int SLOTS = 1 << 12;

    private final int[] hashes = new int[SLOTS];

    void add(int hash) {
        hashes[hash & (SLOTS - 1)] = hash;
    }

    boolean contains(int hash) {
        return hashes[hash & (SLOTS - 1)] == hash;
    }

    void clear() {
        Arrays.fill(hashes, 0);
    }
}
