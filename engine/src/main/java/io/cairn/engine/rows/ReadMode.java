package io.cairn.engine.rows;

/**
 * Whether a read may block on disk I/O, and whether it fills the caches.
 *
 * <p><i>Immutable.</i>
 */
public enum ReadMode {
    /** Reads only from memory, and throws {@link WouldBlockException} if that is not enough. For event loops. */
    MEMORY,
    /** May block on disk I/O. For all other threads. */
    DISK,
    /** Like {@link #MEMORY}, for rows that are {@linkplain #once read once}. */
    MEMORY_ONCE,
    /** Like {@link #DISK}, for rows that are {@linkplain #once read once}. */
    DISK_ONCE,

    /** Like {@link #DISK_ONCE}, for a cursor that passes most of a checkpoint. It also reads ahead after a seek. */
    SEQUENTIAL,
    /**
     * Like {@link #DISK}, for a dry run. The caller holds no key lock, and a command is about to read the rows again.
     */
    PREFETCH,
    /** Like {@link #PREFETCH}, for background work. It leaves the range cache to clients. */
    PREFETCH_ONCE;

    /** Whether the read may block on disk I/O or take a long time. */
    public boolean mayWait() {
        return this != MEMORY && this != MEMORY_ONCE;
    }

    /** Whether the result is cached and the read counts as an access to its key. */
    public boolean fillsCaches() {
        return this != MEMORY_ONCE && this != DISK_ONCE && this != SEQUENTIAL;
    }

    /**
     * The variant for rows that will soon be deleted or not be read again. A key's META row is cached regardless,
     * because every command on the key reads it.
     */
    public ReadMode once() {
        return this == PREFETCH || this == PREFETCH_ONCE ? PREFETCH_ONCE : mayWait() ? DISK_ONCE : MEMORY_ONCE;
    }
}
