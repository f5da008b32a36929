/**
 * The RDB codec. {@link io.cairn.snapshot.rdb.RdbWriter} writes version 9 and {@link io.cairn.snapshot.rdb.RdbReader}
 * reads versions 1 to 13; both also support Valkey's version 80. Keys are exchanged through
 * {@link io.cairn.engine.entry.EntrySink}.
 *
 * <p>All I/O goes through {@link io.cairn.snapshot.rdb.RdbInput} and {@link io.cairn.snapshot.rdb.RdbOutput}, so the
 * same code serves files, sockets and simulations.
 */
@NullMarked
package io.cairn.snapshot.rdb;

import org.jspecify.annotations.NullMarked;
