/**
 * Loads a <i>cold</i> key, which is one that the row cache lacks, from the column families META and VALUES.
 *
 * <pre>
 *   ColdKeys --- starts ---&gt; KeyLookup --- fills ---&gt; row cache
 *                                ^ is driven by one of
 *        +-----------------------+---------------------+
 *   PointReader (Linux AIO)   MultiGets (RocksDB)   KeyReader (RocksDB)
 * </pre>
 *
 * <p>{@link io.cairn.engine.rows.cold.ColdKeys} is the entry point. The first two drivers only prefetch, and may abandon a
 * lookup at any point. {@code KeyReader} serves the commands: it always returns the row, or reports corruption or an I/O error.
 *
 * <p>Each {@link io.cairn.engine.rows.cold.KeySummary} saves a kind of lookup: {@code UnreadOverwrites} that of a SET,
 * and {@code ValueFirstReads} that of the head of a long value.
 */
@NullMarked
package io.cairn.engine.rows.cold;

import org.jspecify.annotations.NullMarked;
