package io.cairn.replication.quorum;

import org.jspecify.annotations.Nullable;

/**
 * The protocol's view of the node that it runs on. Only {@link #save} and {@link #isUnwritten} may block.
 *
 * <p><i>Thread-safe.</i>
 */
public interface LocalNode {
    /** The node's ID, which is stable across restarts. */
    String id();

    /** Replaces the ID with a new one, which the next {@link #save} stores. Returns false if a cluster owns the ID. */
    boolean rename();

    /** Returns a random ID. */
    String newId();

    /** The ID of the node's shard, or null outside a cluster. */
    @Nullable
    String shard();

    /** Whether the node has no keys. */
    boolean isEmpty();

    /** Whether the node has no data, and has certainly never made or received a write. */
    default boolean isUnwritten() {
        return isEmpty();
    }

    /** The end of the WAL. */
    long offset();

    /** The offset that the node may acknowledge: the end of the WAL, or its synced part under appendfsync always. */
    long logged();

    /** Whether the node can be promoted. */
    Eligibility eligibility();

    /**
     * Syncs the WAL, and then replaces the stored state atomically and durably.
     *
     * @throws java.io.UncheckedIOException if either fails
     */
    void save(VoterState state);
}
