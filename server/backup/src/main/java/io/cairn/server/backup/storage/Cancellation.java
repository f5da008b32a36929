package io.cairn.server.backup.storage;

import java.io.InterruptedIOException;

/**
 * Lets the caller cancel a transfer or a wait, which polls it.
 *
 * <p><i>Thread-safe.</i>
 */
public interface Cancellation {
    boolean isCancelled();

    /** Fails if it is cancelled. */
    default void check() throws InterruptedIOException {
        if (isCancelled()) {
            throw new InterruptedIOException("cancelled");
        }
    }
}
