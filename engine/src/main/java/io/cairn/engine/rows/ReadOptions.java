package io.cairn.engine.rows;

/**
 * How far a read may go for its answer, and whether anything is done for the next one.
 *
 * <p><i>Immutable.</i>
 */
public enum ReadOptions {
    /** Only what is in memory; what is not there throws {@link WouldBlockException}. For event loops. */
    MEMORY,
    /** Wait for the disk. For all other threads. */
    DISK,
    /** As {@link #MEMORY}, of rows that are {@linkplain #once read once}. */
    MEMORY_ONCE,
    /** As {@link #DISK}, of rows that are {@linkplain #once read once}. */
    DISK_ONCE;

    /** Whether the read may wait for the disk, or take long. */
    public boolean mayWait() {
        return this == DISK || this == DISK_ONCE;
    }

    /** Whether caches keep what is read, and the read counts as a use of its key. */
    public boolean fillsCaches() {
        return this == MEMORY || this == DISK;
    }

    /** The same for rows that are soon gone, or not asked for again. The row of a key is cached all the same: each command on the key reads it. */
    public ReadOptions once() {
        return mayWait() ? DISK_ONCE : MEMORY_ONCE;
    }
}
