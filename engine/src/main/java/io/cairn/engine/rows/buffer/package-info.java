/**
 * Rows that are written but in no file of RocksDB's yet: the {@link io.cairn.engine.rows.buffer.WriteBuffer} of a store in use, and the
 * {@link io.cairn.engine.rows.buffer.Table}s in which it, bulk loads and large results gather and sort rows. Knows nothing of RocksDB.
 *
 * <p>Used by {@code rocks}, {@code bulk} and {@code disk}.
 */
@NullMarked
package io.cairn.engine.rows.buffer;

import org.jspecify.annotations.NullMarked;
