/**
 * COMPACT PURGE, which removes deleted data from all files of the data directory.
 * {@link io.cairn.engine.purge.Purge} accepts the requests, and {@link io.cairn.engine.purge.PurgeRun} lists the steps.
 * A subsystem outside the engine takes part as a {@link io.cairn.engine.purge.PurgeParticipant}.
 */
@NullMarked
package io.cairn.engine.purge;

import org.jspecify.annotations.NullMarked;
