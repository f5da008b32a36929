package io.cairn.wal;

import java.io.IOException;

/**
 * Thrown when an append failed and could not be rolled back. Recovery may or may not find the record in the WAL.
 *
 * <p><i>Immutable.</i>
 */
public final class RecordInDoubtException extends IOException {
    private static final long serialVersionUID = 1L;

    RecordInDoubtException(Throwable cause) {
        super(cause.getMessage(), cause);
    }
}
