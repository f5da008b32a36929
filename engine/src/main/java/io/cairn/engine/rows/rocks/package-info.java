/**
 * The only package that deals with RocksDB's options, errors and native objects.
 * {@link io.cairn.engine.rows.rocks.RocksDatabase} is an open database, and
 * {@link io.cairn.engine.rows.rocks.SstIngester} writes rows to it.
 *
 * <p>Used by {@code disk} and {@code bulk}. Other code uses only {@link io.cairn.engine.rows.rocks.RocksOptions}.
 */
@NullMarked
package io.cairn.engine.rows.rocks;

import org.jspecify.annotations.NullMarked;
