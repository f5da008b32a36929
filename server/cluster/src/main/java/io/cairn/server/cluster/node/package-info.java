/**
 * The state machine of a cluster node, driven by timer ticks, bus messages and administrative commands.
 *
 * <p>{@link io.cairn.server.cluster.node.ClusterMachine} combines the components and handles one event at a time. The
 * clock, randomness, connections, {@code nodes.conf} and the local data are accessed through interfaces, so that a
 * whole cluster can be simulated on one thread.
 *
 * <p>Any node of the cluster is a {@link io.cairn.server.cluster.node.KnownNode}. A <i>member</i> is always a member of the
 * quorum of a shard that replicates synchronously.
 */
@NullMarked
package io.cairn.server.cluster.node;

import org.jspecify.annotations.NullMarked;
