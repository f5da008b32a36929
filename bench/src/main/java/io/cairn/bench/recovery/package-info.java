/**
 * Recovery benchmarks, one subcommand each: restart after a crash, full and partial resync, and backup and restore.
 * {@link io.cairn.bench.recovery.ReplicationPair} monitors a primary and its replica for them.
 */
@NullMarked
package io.cairn.bench.recovery;

import org.jspecify.annotations.NullMarked;
