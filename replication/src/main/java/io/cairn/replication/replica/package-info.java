/**
 * The replica role. {@link io.cairn.replication.replica.ReplicaLink} connects to the primary, performs the handshake
 * and a full or partial resync, and then appends the replication stream to the WAL.
 */
@NullMarked
package io.cairn.replication.replica;

import org.jspecify.annotations.NullMarked;
