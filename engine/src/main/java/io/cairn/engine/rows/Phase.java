package io.cairn.engine.rows;

/**
 * What is urgent on a node at present.
 *
 * <p><i>Immutable.</i>
 */
public enum Phase {
    /** The data directory is being opened, and its WAL replayed. */
    RECOVERING,
    /** A replica is applying a backlog, or has just started and does not know yet whether it has one. */
    CATCHING_UP,
    /** The caches are being refilled at full speed. */
    WARMING,
    /** Nothing is urgent. */
    NORMAL
}
