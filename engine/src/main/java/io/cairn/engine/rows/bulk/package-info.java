/**
 * Bulk loading: {@link io.cairn.engine.rows.bulk.BulkLoad} makes the files of a whole store out of rows that come in any order.
 *
 * <p>Used where a snapshot is loaded, and for large results of commands.
 */
@NullMarked
package io.cairn.engine.rows.bulk;

import org.jspecify.annotations.NullMarked;
