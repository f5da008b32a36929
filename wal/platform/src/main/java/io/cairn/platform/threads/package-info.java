/**
 * Creating, repeating and stopping threads. {@link io.cairn.platform.threads.Threads} creates them, and {@link
 * io.cairn.platform.threads.TaskScheduler} repeats work on them, in the time of a node's clock.
 */
@NullMarked
package io.cairn.platform.threads;

import org.jspecify.annotations.NullMarked;
