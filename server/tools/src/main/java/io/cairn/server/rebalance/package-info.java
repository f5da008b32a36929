/**
 * {@code cairn rebalance}: balances the primaries of a cluster. The entry point is
 * {@link io.cairn.server.rebalance.RebalanceTool}; {@link io.cairn.server.rebalance.Plan} decides which slots move
 * where.
 */
@NullMarked
package io.cairn.server.rebalance;

import org.jspecify.annotations.NullMarked;
