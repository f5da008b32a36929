package io.cairn.engine.budget;

/**
 * A cache or a summary of the keys whose size the {@link MemoryPool} decides.
 *
 * <p>The pool calls these methods from any thread, under its lock. They must not wait for a flush or a scan, because those
 * call the pool.
 *
 * <p><i>Thread-safe.</i>
 */
public interface PoolMember {
    /** The kinds of members, in the order in which their minimums are granted. */
    enum Kind {
        /** The block caches of RocksDB and the point reader together. */
        BLOCK_CACHE,
        KEY_FILTER,
        /** It also gets all memory that no other member claims. */
        ROW_CACHE,
        HEAD_TABLE;

        /** Whether a change of its size takes a scan of all keys. */
        boolean isScanned() {
            return this == KEY_FILTER || this == HEAD_TABLE;
        }
    }

    /** The memory that it holds. */
    long bytes();

    /** What it asks for at present. */
    Claim claim();

    /** Sets the size up to which it may grow. It frees any excess before it returns, if it can. */
    void resize(long bytes);
}
