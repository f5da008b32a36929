/**
 * Creating, repeating and stopping threads. {@link io.cairn.platform.threads.Threads} creates them, and {@link
 * io.cairn.platform.threads.PeriodicTask} repeats work on one.
 */
@NullMarked
package io.cairn.platform.threads;

import org.jspecify.annotations.NullMarked;
