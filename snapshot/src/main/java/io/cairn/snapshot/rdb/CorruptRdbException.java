package io.cairn.snapshot.rdb;

/**
 * Thrown when the input is not a valid RDB, for example because it was truncated or corrupted.
 *
 * <p><i>Immutable.</i>
 */
public final class CorruptRdbException extends RdbException {
    private static final long serialVersionUID = 1;

    CorruptRdbException(String message, long position) {
        super(message, position);
    }
}
