package io.cairn.replication.replica;

/**
 * Why a node connects to a primary, which decides what the {@link DataSetGuard} accepts from it.
 *
 * <p><i>Immutable.</i>
 */
public enum Intent {
    /** An operator or an election has just chosen the primary, and the node accepts whatever data it has. */
    CHOSEN,
    /** The node reconnects to the primary in its configuration, and accepts other data only while it has none. */
    CONFIGURED,
    /** The node reconnects to the primary of its saved role. That address may have been reused since. */
    SAVED
}
