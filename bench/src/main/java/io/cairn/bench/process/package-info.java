/**
 * Runs servers as child processes, each on a free port of 127.0.0.1 and in its own directory. A {@link
 * io.cairn.bench.process.Product} prepares a {@link io.cairn.bench.process.ServerProcess}, and a {@link
 * io.cairn.bench.process.Fleet} owns those of a benchmark.
 */
@NullMarked
package io.cairn.bench.process;

import org.jspecify.annotations.NullMarked;
