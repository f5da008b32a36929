/**
 * The JMH micro-benchmarks and the server comparison runner, started by {@link io.cairn.bench.Main}.
 *
 * <p>This module also holds the tests that span all modules: the architecture and source style checks.
 */
@NullMarked
package io.cairn.bench;

import org.jspecify.annotations.NullMarked;
