/**
 * Benchmarks a dataset several times larger than memory. {@link io.cairn.bench.largedata.LargeDataCommand} loads it and
 * runs request mixes with several key distributions, at maximum throughput or at a fixed rate.
 */
@NullMarked
package io.cairn.bench.largedata;

import org.jspecify.annotations.NullMarked;
