package io.cairn.engine.rows;

/**
 * The state of the scan that fills the row cache after a store is opened.
 *
 * <p><i>Immutable.</i>
 */
public enum Refill {
    /** It has not been started, or has ended. */
    NONE,
    /** It loads all data, within a few seconds. */
    BRIEF,
    /** It loads only a part of the data, or takes longer. */
    OTHER
}
