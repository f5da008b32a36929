/**
 * The on-disk row store: {@link io.cairn.engine.rows.disk.RocksRowStore} puts a write buffer and caches in front of
 * RocksDB.
 *
 * <p>Only code that opens a store uses this package; everything else uses {@link io.cairn.engine.rows.RowStore} or
 * {@link io.cairn.engine.rows.DiskStore}.
 */
@NullMarked
package io.cairn.engine.rows.disk;

import org.jspecify.annotations.NullMarked;
