package io.cairn.engine.rows.cold;

/**
 * The other users of the memory pool from which the {@link HeadTable} takes its memory.
 *
 * <p><i>Thread-safe.</i>
 */
public interface PoolUsers {
    /** The memory that the row cache holds. */
    long rowCacheBytes();

    /** The hits of the row cache so far, without those that follow the prefetch of an element. */
    long rowCacheHits();

    /** Sets whether the key filter does without room for further keys. */
    void keepKeyFilterSmall(boolean isSmall);
}
