/**
 * Eviction. {@link io.cairn.engine.eviction.Evictor} enforces the limit of the memory engine, and
 * {@link io.cairn.engine.eviction.DiskEvictor} enforces {@code maxdisk}, for which it tracks the size of the live data.
 * {@link io.cairn.engine.eviction.Eviction} has the settings and statistics of both.
 */
@NullMarked
package io.cairn.engine.eviction;

import org.jspecify.annotations.NullMarked;
