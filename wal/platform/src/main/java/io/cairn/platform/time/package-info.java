/**
 * The sources of time for all modules. {@link io.cairn.platform.time.Clock} is injected wherever a decision depends on the
 * time, and {@link io.cairn.platform.time.Stopwatch} times the work of a thread. The build rejects other reads of the system
 * clocks in main code.
 */
@NullMarked
package io.cairn.platform.time;

import org.jspecify.annotations.NullMarked;
