package io.cairn.engine.rows;

/**
 * The outcome of {@link ColdReads#startLoad}. A key is identified by its position in the list.
 *
 * <p><i>Immutable.</i>
 */
public interface LoadedKeys {
    /** The number of disk reads for which a key has waited. */
    int reads(int key);

    /** When the last of those reads has ended, on the {@link io.cairn.platform.time.Stopwatch}. */
    long endedNanos(int key);
}
