/**
 * Benchmarks of recovery: the restart after a crash, and the writes and failovers of a group.
 */
@NullMarked
package io.cairn.bench.recovery;

import org.jspecify.annotations.NullMarked;
