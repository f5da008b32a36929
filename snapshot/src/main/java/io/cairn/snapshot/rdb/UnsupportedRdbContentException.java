package io.cairn.snapshot.rdb;

/**
 * Thrown when an RDB cannot be loaded although it may be valid, for example because of a newer opcode or module encoding.
 *
 * <p><i>Immutable.</i>
 */
public sealed class UnsupportedRdbContentException extends RdbException permits ElementTooLargeException {
    private static final long serialVersionUID = 1;

    UnsupportedRdbContentException(String message, long position) {
        super(message, position);
    }
}
