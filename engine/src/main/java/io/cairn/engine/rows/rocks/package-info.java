/**
 * The only package that deals with RocksDB's options, errors and native objects.
 * {@link io.cairn.engine.rows.rocks.RocksDatabase} is an open database, and
 * {@link io.cairn.engine.rows.rocks.SstIngester} writes rows to it.
 *
 * <p>Only {@code disk}, {@code compaction} and {@code bulk} use the open database of a store. Other code uses this
 * package for the options ({@code RocksOptions}, {@code RocksTuning}, {@code OptionString}, {@code DirectReads} and
 * {@code TableSizes}), to load the native library, and to read files that no server has open ({@code RocksCheckpoint},
 * {@code InspectedStore}, {@code SalvagedStore} and {@code FileChecksums}).
 */
@NullMarked
package io.cairn.engine.rows.rocks;

import org.jspecify.annotations.NullMarked;
