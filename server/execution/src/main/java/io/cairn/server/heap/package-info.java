/**
 * Limits the heap that clients use. {@link io.cairn.server.heap.ClientBudget} is the total, and each client has a
 * {@link io.cairn.server.heap.HeapShare} of it.
 */
@NullMarked
package io.cairn.server.heap;

import org.jspecify.annotations.NullMarked;
