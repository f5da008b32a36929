/**
 * {@code cairn-bench mixed}: a soak test with many kinds of clients on one server with a small heap.
 *
 * <p>{@link io.cairn.bench.mixed.MixedCommand} combines several {@link io.cairn.bench.mixed.ClientGroup workloads}.
 */
@NullMarked
package io.cairn.bench.mixed;

import org.jspecify.annotations.NullMarked;
