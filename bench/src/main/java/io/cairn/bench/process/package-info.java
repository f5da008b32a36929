/**
 * Runs Cairn and Redis servers as child processes, each on a free port of 127.0.0.1 and in its own directory. See
 * {@link io.cairn.bench.process.ServerProcess}.
 */
@NullMarked
package io.cairn.bench.process;

import org.jspecify.annotations.NullMarked;
