/**
 * Bulk loading: {@link io.cairn.engine.rows.bulk.BulkLoad} builds the SST files of a new store from rows in any order.
 *
 * <p>Used to load snapshots and to store large command results.
 */
@NullMarked
package io.cairn.engine.rows.bulk;

import org.jspecify.annotations.NullMarked;
