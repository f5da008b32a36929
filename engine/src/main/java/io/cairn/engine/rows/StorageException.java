package io.cairn.engine.rows;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the row store or the WAL fails. On the write path it latches the engine: writes stop and reads continue.
 *
 * <p><i>Immutable.</i>
 */
public class StorageException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Creates an exception with a cause. */
    public StorageException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** Creates an exception for a failed check, such as a row that is invalid in every version of the format. */
    public StorageException(String message) {
        super(message);
    }
}
