/**
 * The committed data of one generation. {@link io.cairn.engine.keyspace.state.Keyspace} ties rows to WAL offsets and
 * executes each {@link io.cairn.engine.keyspace.state.Commit}, and {@link io.cairn.engine.keyspace.state.AppliedState}
 * holds the offset, the replication IDs and the key counts. A keyspace writes its WAL through
 * {@link io.cairn.engine.keyspace.state.WalAppender} and its rows through
 * {@link io.cairn.engine.keyspace.state.StateRows}, while its {@link io.cairn.engine.keyspace.state.WriteStatus} allows it.
 */
@NullMarked
package io.cairn.engine.keyspace.state;

import org.jspecify.annotations.NullMarked;
