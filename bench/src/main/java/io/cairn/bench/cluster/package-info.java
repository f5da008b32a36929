/**
 * {@code cairn-bench cluster} and {@code cairn-bench group}: the overhead of each mode, failover time and slot
 * migration.
 */
@NullMarked
package io.cairn.bench.cluster;

import org.jspecify.annotations.NullMarked;
