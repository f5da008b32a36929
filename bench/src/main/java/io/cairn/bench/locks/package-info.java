/**
 * Measures the share of a server's CPU time that is spent under each lock. The {@link Profiler} samples stacks, and
 * {@link LockRegions} finds the locks that they hold in the server's bytecode, so the server needs no instrumentation.
 */
@NullMarked
package io.cairn.bench.locks;

import org.jspecify.annotations.NullMarked;
