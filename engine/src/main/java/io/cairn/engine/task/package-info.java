/**
 * What all background tasks of an engine share: {@link io.cairn.engine.task.Task} repeats their rounds and handles their
 * failures, and {@link io.cairn.engine.task.SortedPrefetch} loads their rows ahead of time.
 *
 * <p>Only {@code maintenance}, {@code eviction} and {@code purge} may use it.
 */
@NullMarked
package io.cairn.engine.task;

import org.jspecify.annotations.NullMarked;
