package io.cairn.replication.replica;

/**
 * Why a node connects to a primary, which decides what the {@link DataSetGuard} accepts from it.
 *
 * <p><i>Immutable.</i>
 */
public enum Intent {
    /** An operator has just chosen the primary, or a failover has demoted this node. It accepts whatever data the primary has. */
    CHOSEN,
    /** A failover has replaced this replica's primary. Nobody has compared the data, so the successor must have the same data set. */
    ELECTED,
    /** The node reconnects to the primary in its configuration, and accepts other data only while it has none. */
    CONFIGURED,
    /** The node reconnects to the primary of its saved role. That address may have been reused since. */
    SAVED
}
