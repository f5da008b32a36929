package io.cairn.server.backup;

/**
 * Lets the caller cancel a transfer.
 *
 * <p><i>Thread-safe.</i>
 */
interface Wanted {
    /** Polled during the transfer. */
    boolean isWanted();
}
