/**
 * Creating, repeating and stopping threads. {@link io.cairn.platform.threads.Threads} creates them, and {@link
 * io.cairn.platform.threads.TaskScheduler} repeats work on them, in the time of a node's clock. {@link
 * io.cairn.platform.threads.ElasticPool} runs tasks on a changing number of them.
 */
@NullMarked
package io.cairn.platform.threads;

import org.jspecify.annotations.NullMarked;
