/**
 * Decides what a store in service compacts beyond RocksDB's automatic compactions, and tunes the options that control
 * those. {@link io.cairn.engine.rows.compaction.StoreCompactions} is the entry point. Every compaction that it starts is
 * part of a {@code CompactionSeries}, which takes the precautions, and only
 * {@link io.cairn.engine.rows.compaction.OptionTuner} changes options.
 *
 * <p>Only {@code disk} uses this package; everything else uses {@link io.cairn.engine.rows.Compactions}. The calls of
 * RocksDB are in {@code rocks}.
 */
@NullMarked
package io.cairn.engine.rows.compaction;

import org.jspecify.annotations.NullMarked;
