package io.cairn.engine.rows;

/**
 * Takes the rows of a large new collection past the commits: the store gets them as whole sorted files, which costs a fraction of
 * writing, flushing and merging each.
 *
 * <p>Rows may come in any order, each key once, and under versions of which nobody reads or writes a row before {@link #finish}. They are there
 * from then on, and some before, also after a crash that takes earlier writes.
 *
 * <p><i>Confined to the calling thread.</i>
 */
public interface RowFiles {
    /** Heap that rows take now which are in no file yet. */
    long heapBytes();

    /** Takes a row. */
    void put(Family family, byte[] key, byte[] value);

    /**
     * Makes the store have all rows.
     *
     * @throws StorageException if it cannot: it may have some of them then
     */
    void finish();
}
