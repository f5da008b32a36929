/**
 * The keyspace of one generation and the batches that change it: overlays of uncommitted rows, key locks and the commit
 * path.
 *
 * <p>Commands and value types operate on a {@link io.cairn.engine.keyspace.CommandBatch}.
 * {@link io.cairn.engine.keyspace.Keyspace} ties rows to WAL offsets, and
 * {@link io.cairn.engine.keyspace.EngineContext} holds the state that survives when a full resync replaces the
 * keyspace.
 */
@NullMarked
package io.cairn.engine.keyspace;

import org.jspecify.annotations.NullMarked;
