package io.cairn.engine.keyspace.batch;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A small per-batch cache of stored rows that several commands are likely to read. Without it, a row as large as a list
 * block would be copied on every read.
 *
 * <p>A collection's rows are read under its key's stripe, so they cannot change in the store before the batch ends. The
 * caller checks the batch's own changes first.
 *
 * <p><i>Confined to the owning batch's thread.</i>
 */
final class BatchRowCache {
    private static final int SLOTS = 16;
    private static final byte[] NONE = new byte[0];

    private final byte[][] keys = new byte[SLOTS][];
    private final byte[][] rows = new byte[SLOTS][];
    private boolean any;

    BatchRowCache() {
        Arrays.fill(keys, NONE);
        Arrays.fill(rows, NONE);
    }

    /** Returns the cached row of a key, or null. */
    byte @Nullable [] find(byte[] key) {
        if (!any) {
            return null;
        }
        int slot = slot(key);
        return Arrays.equals(keys[slot], key) ? rows[slot] : null;
    }

    /** Indexes by the last byte, so that consecutively numbered rows do not collide. */
    private static int slot(byte[] key) {
        return key[key.length - 1] & SLOTS - 1;
    }

    void keep(byte[] key, byte[] row) {
        int slot = slot(key);
        keys[slot] = key;
        rows[slot] = row;
        any = true;
    }

    void clear() {
        if (any) {
            Arrays.fill(keys, NONE);
            Arrays.fill(rows, NONE);
            any = false;
        }
    }
}
