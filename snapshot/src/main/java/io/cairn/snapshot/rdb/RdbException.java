package io.cairn.snapshot.rdb;

import java.io.IOException;

/**
 * Thrown when an RDB stream cannot be loaded. It records the position at which reading stopped.
 *
 * <p><i>Immutable.</i>
 */
public abstract sealed class RdbException extends IOException
        permits CorruptRdbException,
                UnsupportedRdbContentException,
                UnsupportedRdbTypeException,
                UnsupportedRdbVersionException,
                DatabaseOutOfRangeException {
    private static final long serialVersionUID = 1;

    private final long position;

    RdbException(String message, long position) {
        super(message + " position=" + position);
        this.position = position;
    }

    /** The offset from the start of the RDB at which reading stopped. */
    public final long position() {
        return position;
    }
}
