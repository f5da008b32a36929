package io.cairn.engine.purge;

import java.util.List;
import java.util.function.LongSupplier;

/**
 * What a {@link Purge} needs from the server around the engine.
 *
 * <p><i>Immutable.</i>
 *
 * @param receivedMillis returns the time up to which the WAL of a replica has all writes of its primary, or 0 if that is unknown
 * @param participants the subsystems that have files or pins of their own
 */
public record PurgeSurroundings(LongSupplier receivedMillis, List<PurgeParticipant> participants) {
    /** The surroundings of an engine without a server. */
    static final PurgeSurroundings NONE = new PurgeSurroundings(() -> 0, List.of());
}
