package io.cairn.snapshot.rdb;

/**
 * Thrown when an RDB contains a value of a type that Cairn does not support.
 *
 * <p><i>Immutable.</i>
 */
public final class UnsupportedRdbTypeException extends RdbException {
    private static final long serialVersionUID = 1;

    private final int type;

    UnsupportedRdbTypeException(int type, String typeName, String key, long position) {
        super("RDB type " + type + " (" + typeName + ") is not supported: key=" + key, position);
        this.type = type;
    }

    /** The RDB type number. */
    public int type() {
        return type;
    }
}
