/**
 * What clients may take of the heap: {@link io.cairn.server.heap.HeapBudget} has it all, each client has a {@link
 * io.cairn.server.heap.HeapShare}.
 */
@NullMarked
package io.cairn.server.heap;

import org.jspecify.annotations.NullMarked;
