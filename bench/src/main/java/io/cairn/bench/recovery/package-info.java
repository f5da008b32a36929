/**
 * Recovery benchmarks, one subcommand each: restart after a crash, full and partial resync, synchronous replication,
 * and backup and restore. {@link io.cairn.bench.recovery.ReplicationPair} monitors a primary and its replica for them,
 * and {@link io.cairn.bench.recovery.Replay} times the replica.
 */
@NullMarked
package io.cairn.bench.recovery;

import org.jspecify.annotations.NullMarked;
