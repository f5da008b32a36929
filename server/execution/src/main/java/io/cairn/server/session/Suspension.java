package io.cairn.server.session;

/**
 * The operations that cancel the wait of a blocked client.
 *
 * <p><i>Thread-safe.</i>
 */
public interface Suspension {
    /**
     * Ends the wait as a timeout or with an error (CLIENT UNBLOCK).
     *
     * @return false if the wait is already ending for another reason
     */
    boolean unblock(boolean withError);

    /** Whether the wait has a timeout. */
    default boolean hasTimeout() {
        return false;
    }

    /** Cancels the wait of a disconnected client. It must not be served after this method returns. */
    void abandon();
}
