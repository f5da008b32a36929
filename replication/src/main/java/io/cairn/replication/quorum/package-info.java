/**
 * The protocol behind {@code min-replicas-to-ack}: epochs, quorums, elections and the commit rule.
 * {@code docs/design/failover-protocol.md} describes it and explains why it is safe.
 *
 * <p>Every node has a {@link io.cairn.replication.quorum.Voter}, which holds its durable state. A primary also runs a
 * {@link io.cairn.replication.quorum.Leader}. This package does no I/O, so simulations run the same rules as a server.
 */
@NullMarked
package io.cairn.replication.quorum;

import org.jspecify.annotations.NullMarked;
