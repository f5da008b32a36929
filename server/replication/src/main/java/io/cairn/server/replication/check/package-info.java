/**
 * The server's part of {@code cairn check-replicas}. {@link io.cairn.server.replication.check.ReplicaChecks} has the
 * command REPLCHECK, with which the tool has a primary and its replicas take a checkpoint at the same offset and digest
 * ranges of it. The tool compares the digests; the nodes do not connect to each other.
 */
@NullMarked
package io.cairn.server.replication.check;

import org.jspecify.annotations.NullMarked;
