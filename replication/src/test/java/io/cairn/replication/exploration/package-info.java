/**
 * An exhaustive exploration of the failover protocol within small bounds. The classes of
 * {@code io.cairn.replication.quorum} make all decisions, and this package supplies WALs, connections and faults.
 *
 * <p>{@code Exploration} searches the graph of {@code GroupState}s. Each consists of one {@code NodeState} per node,
 * which stands for an {@code ExploredNode} after a sequence of {@code Event}s.
 */
@NullMarked
package io.cairn.replication.exploration;

import org.jspecify.annotations.NullMarked;
