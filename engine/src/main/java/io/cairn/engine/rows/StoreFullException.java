package io.cairn.engine.rows;

/**
 * Thrown when the row store's disk is full. The operation can be retried once space is freed.
 *
 * <p><i>Immutable.</i>
 */
public final class StoreFullException extends StorageException {
    private static final long serialVersionUID = 1;

    /** Creates an exception for a shortage that was detected before the operation started. */
    public StoreFullException(String message) {
        super(message);
    }

    /** Creates an exception with a cause. */
    public StoreFullException(String message, Throwable cause) {
        super(message, cause);
    }
}
