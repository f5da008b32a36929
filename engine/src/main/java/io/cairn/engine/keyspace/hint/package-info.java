/**
 * Replay hints, with which recovery and replicas apply a SET without reading the key's old head. A primary records what
 * it has read as a {@link io.cairn.engine.keyspace.hint.Hint}, and each node keeps blocks of them in a
 * {@link io.cairn.engine.keyspace.hint.HintLog} beside its WAL. For other writes, an
 * {@link io.cairn.engine.keyspace.hint.OldRow} supplies the old value. A missing hint only costs the read.
 */
@NullMarked
package io.cairn.engine.keyspace.hint;

import org.jspecify.annotations.NullMarked;
