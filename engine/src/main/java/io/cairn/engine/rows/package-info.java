/**
 * The row store: an ordered map of byte keys to byte values ("rows") in six column families. This package holds the
 * interface {@link io.cairn.engine.rows.RowStore}, the types in its signatures, the list of changes that a batch
 * makes ({@link io.cairn.engine.rows.RowChanges}), and the cursors that merge layers of rows
 * ({@link io.cairn.engine.rows.GapCursor}).
 *
 * <p>It knows nothing about value types, expiry or the WAL, and all of {@code engine} may use it. The subpackages
 * {@code disk} and {@code memory} are the two implementations; {@code rocks}, {@code buffer}, {@code cache},
 * {@code compaction} and {@code cold}, which loads uncached keys, are components of the disk store. {@code sst} parses
 * SST files, {@code aio} reads them asynchronously, and {@code bulk} builds the files of a new store.
 */
@NullMarked
package io.cairn.engine.rows;

import org.jspecify.annotations.NullMarked;
