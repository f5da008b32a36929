/**
 * The state machine of a cluster node, driven by timer ticks, bus messages and administrative commands.
 *
 * <p>{@link io.cairn.server.cluster.node.ClusterMachine} combines the components and handles one event at a time. The
 * clock, randomness, connections, {@code nodes.conf} and the local data are accessed through interfaces, so that a
 * whole cluster can be simulated on one thread.
 */
@NullMarked
package io.cairn.server.cluster.node;

import org.jspecify.annotations.NullMarked;
