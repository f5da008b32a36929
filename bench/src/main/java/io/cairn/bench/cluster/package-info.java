/** {@code cairn-bench cluster}: the overhead of cluster mode, failover time and slot migration. */
@NullMarked
package io.cairn.bench.cluster;

import org.jspecify.annotations.NullMarked;
