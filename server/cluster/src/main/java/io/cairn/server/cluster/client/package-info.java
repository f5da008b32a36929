/**
 * The client-facing side of a cluster node: {@link io.cairn.server.cluster.client.SlotRouter} routes requests,
 * {@link io.cairn.server.cluster.client.ClusterCommands} implements the CLUSTER commands, and
 * {@link io.cairn.server.cluster.client.KeyspaceSlots} accesses the local keys by slot.
 *
 * <p>All information about other nodes comes from {@link io.cairn.server.cluster.ClusterControl}.
 */
@NullMarked
package io.cairn.server.cluster.client;

import org.jspecify.annotations.NullMarked;
