/**
 * Parses the SST files that RocksDB writes in format version 6. {@link io.cairn.engine.rows.sst.SstLayout} finds and
 * verifies their blocks, and the other classes decode them.
 *
 * <p>Input that is malformed or has another format ends in a runtime exception, and never in an endless loop or a large
 * allocation. Nothing here reports corruption, which is left to RocksDB.
 */
@NullMarked
package io.cairn.engine.rows.sst;

import org.jspecify.annotations.NullMarked;
