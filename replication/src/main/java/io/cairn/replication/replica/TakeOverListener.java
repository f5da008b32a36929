package io.cairn.replication.replica;

/**
 * Receives the result of asking a replica to take over as primary. Called on the link thread.
 *
 * <p><i>Thread-safe.</i>
 */
public interface TakeOverListener {
    /** The other node is now a primary. */
    void tookOver();

    /** The other node refused to become a primary. */
    void refused(String reason);
}
