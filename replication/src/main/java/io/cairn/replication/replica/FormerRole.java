package io.cairn.replication.replica;

import org.jspecify.annotations.Nullable;

/**
 * What a node was until it was given another primary.
 *
 * <p><i>Immutable.</i>
 *
 * @param ledId the replication ID under which it was a primary, or null
 * @param wasConnected whether it was a replica whose link was up
 */
public record FormerRole(@Nullable String ledId, boolean wasConnected) {
    /** The role before a start, or before the last sync. */
    static final FormerRole UNKNOWN = new FormerRole(null, false);
}
