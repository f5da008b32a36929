package io.cairn.engine.rows.memory;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A row of the in-memory store that is reachable through both the hash index and the key order. A deleted node has no
 * row and is never reused; the key's next row gets a new node.
 *
 * <p><i>Thread-safe.</i>
 */
class RowNode {
    final int hash;
    final byte[] fullKey;
    volatile byte @Nullable [] row;

    RowNode(int hash, byte[] fullKey, byte @Nullable [] row) {
        this.hash = hash;
        this.fullKey = fullKey;
        this.row = row;
    }

    /** Prefetches the key and the row. The result is meaningless. */
    int touch() {
        byte[] value = row;
        return last(fullKey) + (value == null ? 0 : last(value));
    }

    private static int last(byte[] bytes) {
        return bytes.length == 0 ? 0 : bytes[bytes.length - 1];
    }

    /** Whether this node belongs to the key, ignoring the first {@code skip} bytes of its full key. */
    boolean isFor(int hash, byte[] key, int skip) {
        return this.hash == hash
                && fullKey.length == skip + key.length
                && Arrays.equals(fullKey, skip, fullKey.length, key, 0, key.length);
    }
}
