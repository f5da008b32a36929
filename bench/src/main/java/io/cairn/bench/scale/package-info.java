/**
 * Benchmarks of datasets many times larger than memory, beside Kvrocks: {@link io.cairn.bench.scale.ScaleCommand},
 * {@link io.cairn.bench.scale.ApplicationsCommand}, {@link io.cairn.bench.scale.SustainedCommand} and
 * {@link io.cairn.bench.scale.SearchCommand}.
 *
 * <p>A {@code Dataset} is generated once per server and kept by {@code Datasets}. The {@code Testbed} starts a
 * {@code Node} on a copy of it, under a memory limit, and each workload prints its results as soon as it has them.
 */
@NullMarked
package io.cairn.bench.scale;

import org.jspecify.annotations.NullMarked;
