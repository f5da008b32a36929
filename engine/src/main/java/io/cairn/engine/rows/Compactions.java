package io.cairn.engine.rows;

import java.util.function.LongSupplier;

/**
 * The compactions of a {@link DiskStore} that writes do not cause. They run on the calling thread and can take long. Each
 * is omitted if one of its input files is corrupt.
 *
 * <p>The <i>spare</i> disk space is what may be used before writes are refused.
 *
 * <p><i>Thread-safe.</i>
 */
public interface Compactions {
    /**
     * Does the work that is due at this monotonic time: that of the {@link #manual} compaction, the compaction of key
     * ranges with much garbage, and rewrites of files in a better form. One thread calls this about once per second.
     */
    void runBackground(long nowMillis, LongSupplier spareBytes);

    /** Merges the small files of recent flushes, if the disk space allows it. One thread calls this after writes. */
    void mergeLevel0(long spareBytes);

    /**
     * Frees the disk space of a dropped range, if it is large enough to be worthwhile. The range must never be read
     * again.
     *
     * @param minBytes a known lower bound on the size of the range
     */
    void purge(Family family, byte[] from, byte[] to, long minBytes);

    /**
     * Compacts all files into the last level, without the limit on CPU time and however little disk space is left. That
     * frees the space of all deleted rows, and can take as long as rewriting the entire store.
     */
    void compactUrgently();

    /** The paced compaction of the whole store, whose work {@link #runBackground} does. */
    ManualCompaction manual();

    /**
     * Fits RocksDB's options to the data, the recent flushes and the disk. One thread calls this at least once per second.
     *
     * @param spareBytes the part of the usable disk space on which outdated rows may draw, so that compactions write less
     */
    void adjustOptions(long usableBytes, long spareBytes);
}
