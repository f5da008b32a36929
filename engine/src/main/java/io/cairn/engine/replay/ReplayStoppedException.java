package io.cairn.engine.replay;

/**
 * Thrown when a command stream, such as a replication stream, may no longer change the keyspace. No more of it is
 * accepted.
 *
 * <p><i>Immutable.</i>
 */
public final class ReplayStoppedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Signals that the role, the primary or the keyspace has changed. */
    public ReplayStoppedException() {
        super("the node no longer replicates from this primary", null, false, false);
    }
}
