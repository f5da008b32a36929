/**
 * Runs a cluster node inside a server: {@link io.cairn.server.cluster.service.ClusterService} connects the state
 * machine of {@code cluster.node} to sockets, the cluster config file and the local data.
 */
@NullMarked
package io.cairn.server.cluster.service;

import org.jspecify.annotations.NullMarked;
