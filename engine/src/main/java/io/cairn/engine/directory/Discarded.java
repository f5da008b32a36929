package io.cairn.engine.directory;

/**
 * What is known about the writes that a rollback or a full resync discards. They are saved in either case.
 *
 * <p><i>Immutable.</i>
 */
public enum Discarded {
    /** Clients may have seen them acknowledged, so the operator must review the saved copy. */
    MAYBE_ACKNOWLEDGED,
    /** Another node has every write that was acknowledged. */
    UNACKNOWLEDGED
}
