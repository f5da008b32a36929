package io.cairn.engine.rows;

/**
 * Writes the rows of a large new collection outside of a commit. The store ingests them as SST files, at a fraction of
 * the cost of writing, flushing and compacting each row.
 *
 * <p>Rows may be added in any order, each key at most once, and only under versions that are neither read nor written
 * before {@link #finish}. All rows are in the store after that call, and some may be earlier. They survive even a crash
 * that loses earlier writes.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public interface RowFiles {
    /** The heap currently used by rows that are not yet in a file. */
    long heapBytes();

    /** Adds a row. */
    void put(Family family, byte[] key, byte[] value);

    /**
     * Writes all remaining rows to the store.
     *
     * @throws StorageException if that fails; the store may then hold some of the rows
     */
    void finish();
}
