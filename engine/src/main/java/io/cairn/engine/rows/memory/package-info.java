/**
 * The in-memory row store, {@link io.cairn.engine.rows.memory.MemoryRowStore}, for a server that keeps no rows on disk.
 *
 * <p>Only code that opens a store uses this package; everything else uses {@link io.cairn.engine.rows.RowStore}.
 */
@NullMarked
package io.cairn.engine.rows.memory;

import org.jspecify.annotations.NullMarked;
