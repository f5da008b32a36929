package io.cairn.engine.rows.cache;

import java.util.Arrays;

/**
 * All current rows of a collection from one key (inclusive) to another (exclusive).
 *
 * <p><i>Guarded by its shard's lock.</i> The rows may be read without the lock, because they are replaced, never
 * modified.
 */
final class CachedRange {
    private static final int OVERHEAD_BYTES = 224;

    final RangeShard shard;
    final long id;
    final byte[] from;
    final byte[] to;
    volatile RowBlock rows;
    boolean used = true;
    boolean gone;

    /** The number of commits that changed this range since it was last read, and the number of the last such commit. */
    int changes;

    long commit;

    CachedRange(RangeShard shard, long id, byte[] from, byte[] to, RowBlock rows) {
        this.shard = shard;
        this.id = id;
        this.from = from;
        this.to = to;
        this.rows = rows;
    }

    boolean holds(byte[] key) {
        return Arrays.compareUnsigned(key, from) >= 0 && Arrays.compareUnsigned(key, to) < 0;
    }

    /** Copies the usage state of the range that this one replaces. */
    void inherit(CachedRange other) {
        used = other.used;
        changes = other.changes;
        commit = other.commit;
    }

    /** The approximate heap size. */
    long heapBytes() {
        return OVERHEAD_BYTES + from.length + to.length + rows.heapBytes();
    }
}
