/**
 * The owner of the Java heap. {@link io.cairn.platform.heap.HeapLimit} declares every size that depends on the heap, and
 * large consumers reserve from the {@link io.cairn.platform.heap.HeapBudget} of the process through a
 * {@link io.cairn.platform.heap.HeapAccount}. The build rejects other reads of the heap's size in main code.
 */
@NullMarked
package io.cairn.platform.heap;

import org.jspecify.annotations.NullMarked;
