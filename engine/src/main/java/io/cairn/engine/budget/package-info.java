/**
 * The shares of this process's memory and file descriptors. {@link io.cairn.engine.budget.MemoryBudget} divides the
 * memory that {@link io.cairn.engine.budget.MachineMemory} reports, and {@link io.cairn.engine.budget.OpenFiles} the
 * open file limit. {@link io.cairn.engine.budget.MemoryPool} divides the memory that the caches share.
 *
 * <p>It does not use RocksDB. The row store, the server, search and the launcher all use it.
 */
@NullMarked
package io.cairn.engine.budget;

import org.jspecify.annotations.NullMarked;
