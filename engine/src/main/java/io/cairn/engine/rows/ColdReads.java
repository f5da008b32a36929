package io.cairn.engine.rows;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link DiskStore} that prefetches cold keys, which are those that the row cache lacks, or spares a write
 * their lookup.
 *
 * <p><i>Thread-safe.</i>
 */
public interface ColdReads {
    /** Whether {@link #load} would save a command a lookup in the files. It does no I/O. */
    boolean isCold(WantedKey key);

    /** Whether the key is known to be absent, or is cached as far as it is wanted and has no rows of its own. */
    boolean isInMemory(WantedKey key);

    /** Like {@link #isInMemory}, but also true for a key that the write buffer probably has. */
    boolean isProbablyInMemory(WantedKey key);

    /**
     * Like {@link #load}, but uses only the point reader, and does not block. It returns null if it has started nothing.
     * The result is completed on a thread that must not block.
     */
    @Nullable
    CompletableFuture<LoadedKeys> startLoad(List<WantedKey> keys);

    /** Whether the point reader runs, or why not. */
    PointReaderState pointReaderState();

    /** Loads keys into the row cache, and returns the size of their rows. This is only a hint. */
    long load(List<WantedKey> keys);

    /** Returns whether the value of the key with this hash, long or short, was recently read from the files. It can err. */
    boolean wasValueRead(int hash);

    /** Like {@link #wasValueRead}, but also forgets that read. */
    boolean takeValueRead(int hash);

    /** The head table. */
    Overwrites overwrites();

    /** Announces a replayed write that has not read the head of its key. If it errs, it leaves a value row without a head. */
    void assumesHead();
}
