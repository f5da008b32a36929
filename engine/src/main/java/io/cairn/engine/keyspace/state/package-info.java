/**
 * The committed data of one generation. {@link io.cairn.engine.keyspace.state.Keyspace} ties rows to WAL offsets and
 * executes each {@link io.cairn.engine.keyspace.state.Commit}, and {@link io.cairn.engine.keyspace.state.AppliedState}
 * holds the offset, the replication IDs and the key counts.
 */
@NullMarked
package io.cairn.engine.keyspace.state;

import org.jspecify.annotations.NullMarked;
