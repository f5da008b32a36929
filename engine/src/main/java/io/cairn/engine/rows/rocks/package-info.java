/**
 * RocksDB: the one place where its options, errors and native objects are known. {@link
 * io.cairn.engine.rows.rocks.RocksDatabase} is an open database, {@link io.cairn.engine.rows.rocks.SortedFiles} brings rows there.
 *
 * <p>Used by {@code disk} and {@code bulk}; of the rest only {@link
 * io.cairn.engine.rows.rocks.RocksOptions} is known outside.
 */
@NullMarked
package io.cairn.engine.rows.rocks;

import org.jspecify.annotations.NullMarked;
