package io.cairn.engine.rows.cache;

import io.cairn.engine.rows.BatchRows;

/**
 * An in-memory structure that describes which rows exist, and must therefore observe every committed batch.
 *
 * <p>All listeners stay consistent through this protocol:
 *
 * <ul>
 *   <li>The store first makes a batch's rows readable below the caches, in the write buffer or RocksDB. It then
 *       notifies each listener, one batch at a time. The listener advances its <i>stamp</i>, a change counter, and
 *       updates its content. If it already caches the key's row, no reader will add another, so the stamp need not
 *       advance until that row is evicted.
 *   <li>After a miss, a reader notes the stamp, reads from the underlying store, and caches the result only if the
 *       stamp is unchanged. If it read an old row, then either the writer comes later and updates the cached row, or
 *       the writer came first and nothing is cached.
 *   <li>A structure that proves keys absent is notified of a key before the cache that holds the row and may evict it.
 *   <li>The row cache is notified after the lock of commits is released. It may therefore get two batches in the
 *       opposite order, but only if they have no row in common.
 * </ul>
 *
 * <p>As a result, every read that starts after a write has returned sees that write, and a concurrent read sees the old
 * or the new row.
 *
 * <p><i>Thread-safe.</i>
 */
public interface CommitListener {
    /** Called after a batch was written. */
    void committed(BatchRows batch);
}
