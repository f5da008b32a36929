/**
 * The interfaces between command execution and Redis Cluster. {@link io.cairn.server.cluster.Topology} is this node's
 * view of the cluster, {@link io.cairn.server.cluster.ClusterControl} lets commands change it, and
 * {@link io.cairn.server.cluster.SlotData} gives the cluster node access to the keyspace.
 *
 * <p>The subpackages implement the cluster protocol; this package does not depend on them.
 */
@NullMarked
package io.cairn.server.cluster;

import org.jspecify.annotations.NullMarked;
