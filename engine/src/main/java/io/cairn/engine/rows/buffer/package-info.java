/**
 * Holds rows that are committed but not yet in an SST file. {@link io.cairn.engine.rows.buffer.WriteBuffer} manages the
 * memtables of a live store. {@link io.cairn.engine.rows.buffer.Table} collects and sorts rows for memtables, bulk
 * loads and large command results. This package does not depend on RocksDB.
 *
 * <p>Used by {@code rocks}, {@code bulk} and {@code disk}.
 */
@NullMarked
package io.cairn.engine.rows.buffer;

import org.jspecify.annotations.NullMarked;
