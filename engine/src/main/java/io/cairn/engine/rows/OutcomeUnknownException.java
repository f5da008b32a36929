package io.cairn.engine.rows;

/**
 * Thrown when a commit failed after some of it reached the WAL, so that recovery may still apply it. The client can be
 * told neither that the write succeeded nor that it failed.
 *
 * <p><i>Immutable.</i>
 */
public final class OutcomeUnknownException extends StorageException {
    private static final long serialVersionUID = 1;

    /** Wraps a failure and reuses its message. */
    public OutcomeUnknownException(Throwable cause) {
        super(String.valueOf(cause.getMessage()), cause);
    }
}
