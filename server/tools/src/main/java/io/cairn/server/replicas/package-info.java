/**
 * {@code cairn check-replicas}. {@link io.cairn.server.replicas.CheckReplicasCommand} finds the shards, and a {@link
 * io.cairn.server.replicas.ShardCheck} compares the digests that the nodes of one shard compute with REPLCHECK.
 */
@NullMarked
package io.cairn.server.replicas;

import org.jspecify.annotations.NullMarked;
