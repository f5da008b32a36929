/** Tests of running cluster nodes: {@code RealNodesIT} with Redis and Valkey nodes, the others with Cairn nodes. */
@NullMarked
package io.cairn.server.cluster.service;

import org.jspecify.annotations.NullMarked;
