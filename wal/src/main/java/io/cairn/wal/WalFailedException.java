package io.cairn.wal;

import java.io.IOException;

/**
 * Thrown when the WAL rejects a write because of an earlier storage failure, which is the cause of this exception.
 *
 * <p><i>Immutable.</i>
 */
public final class WalFailedException extends IOException {
    private static final long serialVersionUID = 1L;

    /** Wraps the first storage failure. */
    public WalFailedException(IOException cause) {
        super("The WAL stopped accepting writes after a storage failure: " + cause.getMessage(), cause);
    }
}
