/**
 * {@code cairn-bench soak}: a long run of three nodes with more data than memory, with backups and failovers.
 *
 * <p>{@link io.cairn.bench.soak.SoakCommand} sends a {@link io.cairn.bench.soak.Workload} to a {@link
 * io.cairn.bench.soak.Shard}, and records the {@link io.cairn.bench.soak.Resources} that the nodes use.
 */
@NullMarked
package io.cairn.bench.soak;

import org.jspecify.annotations.NullMarked;
