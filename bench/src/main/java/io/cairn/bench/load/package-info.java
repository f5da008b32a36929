/**
 * Load generators. {@link io.cairn.bench.load.Load} sends generated requests at maximum throughput or at a fixed rate,
 * {@link io.cairn.bench.load.RedisBenchmark} runs {@code redis-benchmark}, {@link io.cairn.bench.load.KeyLoader} fills a
 * server with keys, and {@link io.cairn.bench.load.AcknowledgedWriter} tracks which writes were acknowledged.
 */
@NullMarked
package io.cairn.bench.load;

import org.jspecify.annotations.NullMarked;
