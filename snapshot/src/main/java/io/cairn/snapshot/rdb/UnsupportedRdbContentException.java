package io.cairn.snapshot.rdb;

/**
 * Thrown when an RDB has something other than a key that cannot be loaded, such as an opcode of a newer version.
 *
 * <p><i>Immutable.</i>
 */
public final class UnsupportedRdbContentException extends RdbException {
    private static final long serialVersionUID = 1;

    UnsupportedRdbContentException(String message, long position) {
        super(message, position);
    }
}
