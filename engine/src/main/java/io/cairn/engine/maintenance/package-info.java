/**
 * The background work of a running engine: active expiry, eviction, garbage collection of dropped values, WAL retention
 * and monitoring of free disk space.
 *
 * <p>{@link io.cairn.engine.maintenance.Janitor} schedules it.
 */
@NullMarked
package io.cairn.engine.maintenance;

import org.jspecify.annotations.NullMarked;
