/**
 * The upkeep of a running engine: active expiry, garbage collection of dropped values, the retention of the WAL and of
 * replaced data, scrubbing, and monitoring of free disk space.
 *
 * <p>{@link io.cairn.engine.maintenance.Janitor} schedules this work, and that of {@code eviction} and {@code purge}.
 */
@NullMarked
package io.cairn.engine.maintenance;

import org.jspecify.annotations.NullMarked;
