/**
 * The batches that read and change a keyspace: overlays of uncommitted rows, rollback, WAL effects, and dry runs that
 * prefetch rows.
 *
 * <p>Commands and value types operate on a {@link io.cairn.engine.keyspace.batch.CommandBatch}, which its owner
 * commits as a {@link io.cairn.engine.keyspace.batch.CommittableBatch}.
 * {@link io.cairn.engine.keyspace.batch.EngineContext} holds the state that all batches share, which survives when a
 * full resync replaces the keyspace.
 */
@NullMarked
package io.cairn.engine.keyspace.batch;

import org.jspecify.annotations.NullMarked;
